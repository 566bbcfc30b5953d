//! Plans are carried out on a model, which refuses impossible steps.

use std::time::Duration;

use hollowcast_kv_client::SLOTS;
use proptest::collection::{btree_set, vec};
use proptest::prelude::*;

use super::*;

const GOAL: Goal = Goal { tolerance: 0.1, limit: None };

/// The first node of a shard leads it, and the first `filled` shards share the slots.
fn cluster(nodes: NodeId, shards: &[impl AsRef<[NodeId]>], filled: GroupId) -> Placement {
    let shards = shards.iter().map(AsRef::as_ref);
    let shards = shards.map(|nodes| Shard { nodes: nodes.iter().copied().collect(), leader: nodes[0] });
    let slots = (0..SLOTS).map(|slot| slot * filled / SLOTS + 1).collect();
    Placement { nodes: (1..=nodes).collect(), shards: (1..).zip(shards).collect(), slots }
}

/// Each slot has `usual` requests in a second, except the `hot` ones.
fn requests(usual: u64, hot: &[(usize, u64)], cluster: &Placement) -> Load {
    let mut counts = vec![usual; SLOTS as usize];
    hot.iter().for_each(|(slot, count)| counts[*slot] = *count);
    Load::of_requests(&counts, Duration::from_secs(1), cluster.shards.len())
}

/// Returns the numbers of slots, replicas and leaderships that were moved.
fn rebalance(cluster: &mut Placement, load: &Load, goal: Goal) -> [usize; 3] {
    let mut moved = [0; 3];
    for step in plan(cluster, load, goal).unwrap() {
        match step {
            Step::AddShard { shard, nodes } => {
                assert_eq!(shard as usize, cluster.shards.len() + 1);
                cluster.shards.insert(shard, Shard { leader: nodes[0], nodes: BTreeSet::from_iter(nodes) });
            }
            Step::MoveSlots { slots, to } => {
                assert!(cluster.shards.contains_key(&to));
                slots.iter().for_each(|slot| cluster.slots[*slot as usize] = to);
                moved[0] += slots.len();
            }
            Step::AddReplica { shard, node, instead_of: Some(old) } => {
                let shard = cluster.shards.get_mut(&shard).unwrap();
                assert!(shard.nodes.insert(node) && shard.nodes.remove(&old));
                shard.leader = *shard.nodes.get(&shard.leader).or(shard.nodes.first()).unwrap();
                moved[1] += 1;
            }
            Step::TransferLeader { shard, node } => {
                let shard = cluster.shards.get_mut(&shard).unwrap();
                shard.leader = *shard.nodes.get(&node).unwrap();
                moved[2] += 1;
            }
            other => panic!("{other}"),
        }
    }
    moved
}

fn slot_counts(cluster: &Placement) -> Vec<usize> {
    cluster.shards.keys().map(|shard| cluster.slots_of(*shard).count()).collect()
}

#[test]
fn a_fourth_shard_gets_a_quarter_of_the_slots_and_no_others_move() {
    let mut cluster = cluster(1, &[[1]; 4], 3);
    assert_eq!(rebalance(&mut cluster, &Load::of_slots(), GOAL), [1024, 0, 0]);
    assert_eq!(slot_counts(&cluster), [1024; 4]);
}

#[test]
fn slots_move_only_beyond_the_tolerance_and_then_all_the_way() {
    for (extra, moved) in [(204, 0), (205, 205)] {
        let mut cluster = cluster(1, &[[1]; 2], 2);
        cluster.slots[..extra].fill(2);
        assert_eq!(rebalance(&mut cluster, &Load::of_slots(), GOAL), [moved, 0, 0]);
    }
}

#[test]
fn two_new_nodes_get_their_share_of_ten_shards() {
    let shards: Vec<_> = (0..10).map(|shard| [0, 1, 2].map(|replica| (shard + replica) % 5 + 1)).collect();
    let mut cluster = cluster(7, &shards, 10);
    assert_eq!(rebalance(&mut cluster, &Load::of_slots(), GOAL), [0, 8, 2]);
    assert_eq!([6, 7].map(|node| (cluster.replicas_on(node), cluster.leaders_on(node))), [(4, 1); 2]);
}

#[test]
fn leaderships_pass_through_a_node_that_has_its_share() {
    let mut cluster = cluster(4, &[[1, 2], [1, 4], [2, 3], [4, 3]], 4);
    assert_eq!(rebalance(&mut cluster, &Load::of_slots(), GOAL), [0, 0, 2]);
    assert_eq!([1, 2, 3, 4].map(|node| cluster.leaders_on(node)), [1; 4]);
}

#[test]
fn hot_slots_are_parted_but_a_single_one_and_a_trickle_stay() {
    for (hot, moved) in [(&[(1, 900), (2, 900)][..], 1), (&[(1, 900)], 0), (&[(1, 2), (2, 2), (3, 2)], 0)] {
        let mut cluster = cluster(1, &[[1]; 3], 3);
        let load = requests(0, hot, &cluster);
        assert_eq!(rebalance(&mut cluster, &load, GOAL), [moved, 0, 0], "{hot:?}");
    }
}

#[test]
fn a_shard_above_its_limit_gives_half_its_slots_to_the_empty_nodes() {
    let mut cluster = cluster(6, &[[1, 2, 3]], 1);
    let load = Load::of_bytes(&cluster.slots, |_| 3_000_000_000, 1);
    let limited = |limit| Goal { limit: Some(limit), ..GOAL };
    assert!(plan(&cluster, &load, limited(2.0)).unwrap_err().to_string().contains("more than 128 shards"));
    assert_eq!(rebalance(&mut cluster, &load, limited(3e9)), [0; 3]);
    assert_eq!(rebalance(&mut cluster, &load, limited(2e9)), [2048, 0, 1]);
    assert_eq!(cluster.shards[&2].nodes, [4, 5, 6].into());
}

#[test]
fn an_interrupted_split_continues_with_the_shards_that_it_has_made() {
    let goal = Goal { limit: Some(1100.0), ..GOAL };
    for (shards, moved_slots) in [(1, 0), (2, 0), (3, 0), (4, 0), (4, 300), (4, 1024), (4, 2500), (4, 2990)] {
        let mut cluster = cluster(1, &vec![[1]; shards], 1);
        (0..moved_slots).for_each(|slot| cluster.slots[slot as usize] = 2 + slot / 1024);
        rebalance(&mut cluster, &Load::of_slots(), goal);
        assert_eq!(slot_counts(&cluster), [1024; 4], "after {shards} shards and {moved_slots} slots");
    }
}

#[test]
fn a_large_slot_comes_to_rest_although_its_size_is_unknown() {
    for large in [0, 2047, 4095] {
        let mut cluster = cluster(1, &[[1]; 2], 2);
        let has_rested = (0..100).any(|version| {
            let size = |slot| if slot == large { 1 << 34 } else { 1 << 20 };
            let load =
                Load::of_bytes(&cluster.slots, |shard| cluster.slots_of(shard).map(size).sum(), version);
            rebalance(&mut cluster, &load, GOAL) == [0; 3]
        });
        assert!(has_rested, "slot {large}");
    }
}

fn clusters() -> impl Strategy<Value = Placement> {
    let shards = vec(btree_set(1..=5_u32, 1..=3).prop_map(Vec::from_iter), 1..12);
    (5..9_u32, shards, 1..12_u32)
        .prop_map(|(nodes, shards, filled)| cluster(nodes, &shards, filled.min(shards.len() as u32)))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn any_cluster_becomes_even_with_the_fewest_copies_of_replicas(mut cluster in clusters()) {
        let counts = |cluster: &Placement| -> Vec<_> { cluster.nodes.iter().map(|node| cluster.replicas_on(*node)).collect() };
        let before = counts(&cluster);
        let total: usize = before.iter().sum();
        let (low, high) = (total / before.len(), total.div_ceil(before.len()));
        let missing: usize = before.iter().map(|count| low.saturating_sub(*count)).sum();
        let surplus: usize = before.iter().map(|count| count.saturating_sub(high)).sum();
        prop_assert_eq!(rebalance(&mut cluster, &Load::of_slots(), GOAL)[1], missing.max(surplus));
        prop_assert!(counts(&cluster).iter().all(|count| (low..=high).contains(count)));
        let share = 4096 / cluster.shards.len();
        prop_assert!(slot_counts(&cluster).iter().all(|count| count.abs_diff(share) <= share / 10));
    }

    #[test]
    fn a_second_plan_is_empty(
        mut cluster in clusters(),
        usual in 0..3_u64,
        hot in vec((0..4096_usize, 0..5000_u64), 0..8),
        limit in proptest::option::of(3000.0..9000.0),
    ) {
        let (load, goal) = (requests(usual, &hot, &cluster), Goal { limit, ..GOAL });
        rebalance(&mut cluster, &load, goal);
        prop_assert_eq!(plan(&cluster, &load, goal).unwrap(), []);
    }
}
