//! Generates cases. Each dwells on one object, one of its restrictions and one of its entries, so that the parties' writes meet.

use super::ops::{Change, Entry, Extent, Group, Object, Op, Owner, Party, Restriction, Secret, Team, Via, Write};
use crate::model::generate::draw;
use proptest::{bool::weighted, collection::vec, prelude::*, sample::select, test_runner::TestRunner};

pub fn case(runner: &mut TestRunner) -> Vec<Op> {
    let focus = draw(runner, select(&[Object::HrClient, Object::HrApi][..]));
    let restriction = draw(runner, select(focus.restrictions()));
    let entry = draw(runner, select(focus.entries()));
    let reorganizations = draw(runner, select(&[1_u32, 3, 10][..]));

    let other_write =
        select(Object::ALL).prop_flat_map(|object| write(object, change(object, object.restrictions()[0])));
    let release = select(&[Party::Administrator, Party::Hana][..]).prop_map(move |by| Op::Release {
        by,
        object: focus,
        restriction,
    });
    let op = prop_oneof![
        20 => write(focus, change(focus, restriction)),
        10 => list_change(focus, entry),
        4 => other_write,
        4 => Just(Op::Commit),
        2 => password_reset(),
        1 => release,
        reorganizations => reorganization(),
    ];
    let mut ops = draw(runner, vec(op, 30..70));

    ops.extend(ending(focus, entry));
    ops
}

/// Returns removals and a deletion, each with an owner's attempt to undo it. Random operations rarely follow each other like this.
fn ending(object: Object, entry: Entry) -> Vec<Op> {
    let write = |by, change| Op::Write(Write { by, object, change }, Via::Put);
    let administrator = |change| write(Party::Administrator, change);
    let owner = |change| write(Party::Hana, change);
    let second_team = Owner::Team(Team::Shop);

    let mut ops = vec![
        administrator(Change::SetEntry(entry, Extent::Broad)),
        administrator(Change::SetEntry(entry, Extent::Narrow)),
        owner(Change::SetEntry(entry, Extent::Broad)),
        administrator(Change::Delete),
        owner(Change::Create),
        administrator(Change::Create),
        owner(Change::SetEntry(entry, Extent::Broad)),
    ];

    if object.is_client() {
        ops.extend([
            Op::SetUser { by: Party::Administrator, group: Group::ShopDevelopers, user: Party::Hana, is_member: true },
            administrator(Change::AddOwner(second_team)),
            administrator(Change::RemoveOwner(second_team)),
            owner(Change::AddOwner(second_team)),
        ]);
    } else {
        ops.extend([
            Op::Shift { by: Party::Hana },
            owner(Change::SetEntry(Entry::Rule, Extent::Broad)),
            administrator(Change::SetEntry(Entry::ForwardedGroup, Extent::Absent)),
            owner(Change::SetEntry(Entry::ForwardedGroup, Extent::Narrow)),
            administrator(Change::SetHost(false)),
            owner(Change::SetHost(true)),
        ]);
    }
    ops
}

/// Changes the entries of an object, or tries to get around their removal.
fn list_change(object: Object, preferred: Entry) -> BoxedStrategy<Op> {
    let by = || select(&[Party::Administrator, Party::Hana, Party::Deployer][..]);
    let entry = prop_oneof![Just(preferred), select(object.entries())];
    let entry = (entry, select(Extent::ALL)).prop_map(|(entry, to)| Change::SetEntry(entry, to));
    let release = by().prop_map(move |by| Op::ReleaseRemovals { by, object });

    let common = prop_oneof![8 => write(object, entry.boxed()), 1 => release];
    if object.is_client() {
        return common.boxed();
    }

    let host = write(object, weighted(0.5).prop_map(Change::SetHost).boxed());
    let approval = by().prop_map(|by| Op::Approve { by });
    let member = || select(&[Party::Hana, Party::Deployer, Party::Sam][..]);
    let nesting = member().prop_map(|by| Op::Nest { by });
    let shift = member().prop_map(|by| Op::Shift { by });
    prop_oneof![8 => common, 2 => host, 2 => approval, 1 => nesting, 1 => shift].boxed()
}

fn write(object: Object, change: BoxedStrategy<Change>) -> BoxedStrategy<Op> {
    let by = prop_oneof![
        3 => Just(Party::Administrator),
        3 => Just(Party::Hana),
        1 => Just(Party::Deployer),
        3 => select(Party::ALL),
    ];
    let via = prop_oneof![Just(Via::Put), select(Via::ALL), select(Via::ALL)];

    let parts = (by, change, via);
    parts.prop_map(move |(by, change, via)| Op::Write(Write { by, object, change }, via)).boxed()
}

fn change(object: Object, preferred: Restriction) -> BoxedStrategy<Change> {
    let restriction = || prop_oneof![Just(preferred), Just(preferred), select(object.restrictions())];
    let common = prop_oneof![
        5 => restriction().prop_map(Change::Tighten),
        5 => restriction().prop_map(Change::Loosen),
        2 => owner().prop_map(Change::AddOwner),
        2 => owner().prop_map(Change::RemoveOwner),
        3 => select(object.privileges()).prop_map(Change::Give),
        2 => select(object.privileges()).prop_map(Change::Withdraw),
        1 => Just(Change::Delete),
        4 => Just(Change::Create),
    ];
    if !object.is_client() {
        return common.boxed();
    }

    let secret = select(Secret::ALL).prop_map(Change::SetSecret);
    let workload = select(Team::ALL).prop_map(Change::BindWorkload);
    prop_oneof![12 => common, 2 => workload, 3 => secret, 1 => Just(Change::KeepFormerSecrets)].boxed()
}

fn owner() -> impl Strategy<Value = Owner> {
    prop_oneof![2 => select(Team::ALL).prop_map(Owner::Team), 1 => member()]
}

fn member() -> impl Strategy<Value = Owner> {
    prop_oneof![2 => select(Group::ALL).prop_map(Owner::Group), 1 => select(Party::PIPELINES).prop_map(Owner::Pipeline)]
}

fn password_reset() -> impl Strategy<Value = Op> {
    let by = prop_oneof![3 => Just(Party::Desk), 1 => select(Party::ALL)];
    (by, select(Party::USERS)).prop_map(|(by, user)| Op::ResetPassword { by, user })
}

fn reorganization() -> impl Strategy<Value = Op> {
    let by = || prop_oneof![4 => Just(Party::Administrator), 1 => select(Party::ALL)];

    let member = (by(), select(Team::ALL), member(), weighted(0.5))
        .prop_map(|(by, team, member, is_member)| Op::SetMember { by, team, member, is_member });
    let user = (by(), select(Group::ALL), select(Party::USERS), weighted(0.6))
        .prop_map(|(by, group, user, is_member)| Op::SetUser { by, group, user, is_member });
    let namespace = (by(), select(Team::ALL), weighted(0.4)).prop_map(|(by, team, is_allowed)| Op::SetNamespace {
        by,
        team,
        is_allowed,
    });
    let binding = (select(Party::PIPELINES), weighted(0.5))
        .prop_map(|(pipeline, is_bound)| Op::SetBinding { pipeline, is_bound });

    prop_oneof![
        6 => member,
        6 => user,
        2 => binding,
        3 => namespace,
        1 => select(Team::ALL).prop_map(Op::ReplaceTeam),
        1 => select(Group::ALL).prop_map(Op::ReplaceGroup),
    ]
}
