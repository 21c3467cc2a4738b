# Before removal. $1: 0 at removal, 1 at an upgrade. Stops the agents; the JVMs are not their units' business.
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl --no-reload disable rocketmq-agent.service || :
    systemctl stop rocketmq-agent.service || :
    # The agents of further clusters. Of a template, `disable` disables every instance.
    systemctl stop 'rocketmq-agent@*.service' || :
    systemctl --no-reload disable rocketmq-agent@.service || :
    for settings in /etc/rocketmq-agent*/agent.toml; do
        /usr/bin/rocketmq-agent --config "$settings" name-fences || :
    done
fi
if [ "$1" -eq 0 ]; then /usr/bin/rocketmq-agent fit-units || :; fi
exit 0
