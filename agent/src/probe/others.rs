//! Decides whether those answer that could stand in for a silent instance.

use super::{controllers::Controllers, namesrvs::Views};
use rocketmq_agent_domain::{
    desired::Instance,
    health::{
        facts::{BrokerFacts, ServiceFacts},
        hang::Others,
    },
    vocabulary::Fact,
};

/// Returns whether the others answer: the other member of a broker's group, or the other NameServers.
pub(super) fn others_of(instance: &Instance, facts: &ServiceFacts, views: &Views, controllers: &Controllers) -> Others {
    match facts {
        // Proxies and jars work independently of each other.
        ServiceFacts::Proxy(_) | ServiceFacts::Jar(_) => Others::Nobody,
        ServiceFacts::Controller(_) => Others::Unknown(text!(
            "the controllers elect another leader themselves",
            "controller 会自己选出另一个领导者"
        )),
        ServiceFacts::Broker(broker) => {
            match broker.pairs.iter().map(|pair| &pair.partner).max_by_key(|it| it.known().is_some()) {
                None if broker.members.is_some() => others_of_member(instance, broker),
                None => Others::Nobody,
                Some(Fact::Known(_)) => Others::Answer,
                Some(Fact::Unknown(why)) => {
                    Others::Unknown(text!("the other member of its group: {why}", "它所在组的另一个成员：{why}"))
                }
            }
        }
        ServiceFacts::Namesrv(..)
            if instance.launch.controller_inside().is_some_and(|inside| !controllers.do_without(inside)) =>
        {
            Others::Unknown(text!(
                "too few of the other controllers answer to elect a leader",
                "其他 controller 中回答的太少，选不出领导者"
            ))
        }
        ServiceFacts::Namesrv(..) => {
            let mut others = views.iter().filter(|(address, _)| **address != instance.address).peekable();
            match (others.peek().is_none(), others.any(|(_, view)| view.known().is_some())) {
                (true, _) => Others::Nobody,
                (_, true) => Others::Answer,
                _ => Others::Unknown(text!("no other NameServer answers", "没有其他 NameServer 回答")),
            }
        }
    }
}

/// Returns whether enough other members answer to elect another master.
fn others_of_member(instance: &Instance, facts: &BrokerFacts) -> Others {
    let elections = instance.broker.as_ref().and_then(|broker| broker.elections.as_ref());
    let (Some(elections), Some(members)) = (elections, &facts.members) else { return Others::Nobody };
    let answering = members.others.values().filter(|other| other.known().is_some()).count();
    match answering >= elections.least {
        true => Others::Answer,
        false => Others::Unknown(text!(
            "other members of its group that answer: {answering}; needed: {}",
            "它所在组的其他成员中有 {answering} 个回答，而需要 {} 个",
            elections.least
        )),
    }
}
