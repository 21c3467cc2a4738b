#!/usr/bin/env bash
# moved.sh FOLDER: writes a page for each old path of the manual, with links to its new places.
#
# Released programs print these paths, and the files in users' /etc name them, so the packages keep every one.
set -euo pipefail
folder=${1:?name the folder for the pages}
mkdir -p "$folder"
while read -r page places; do
    heading=Moved
    [[ $page != *.zh-CN.md ]] || heading=已移动
    {
        printf '# %s\n\n' "$heading"
        for place in $places; do echo "- [${place%#*}]($place)"; done
    } >"$folder/$page"
done <<'PAGES'
acl.md               operate/secure.md#access-control
cluster-file.md      reference/cluster-file.md
config-sync.md       operate/config-sync.md
grow-and-shrink.md   operate/scale.md
http.md              reference/http.md
java.md              reference/java.md
modes.md             concepts/modes.md
monitoring.md        operate/monitor.md
notify.md            operate/notify.md
power-loss.md        concepts/guarantees.md
promote.md           operate/promote.md
reasons.md           reference/reasons.md
reasons.zh-CN.md     reference/reasons.zh-CN.md
remove-and-adopt.md  operate/remove.md start/adopt.md
resync.md            operate/replace.md#resync-a-slave
tls.md               operate/secure.md#tls
topics.md            operate/topics.md recover/restore-topics.md
PAGES
