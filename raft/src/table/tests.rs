use super::{keys::index_entry, *};
use crate::store::{
    OpenStateStore,
    disk::{Change, Disk},
    memory::{Faults, MemoryDisk},
};
use proptest::prelude::*;
use std::collections::BTreeMap;

type Model = BTreeMap<Vec<u8>, Vec<u8>>;

fn open(disk: &MemoryDisk) -> io::Result<OpenStateStore> {
    OpenStateStore::on(Arc::new(disk.clone()), 32 << 10)
}

fn key(n: u8) -> Vec<u8> {
    if n < 100 { n.to_string().into() } else { index_entry(b'i', &[&[n % 7]], &[n]) }
}

fn assert_same(table: &Table, model: &Model) {
    for prefix in [vec![], b"1".to_vec(), index_entry(b'i', &[&[3]], &[])] {
        let found: Vec<_> = table.scan(&prefix).map(|(key, value)| (key.to_vec(), value.to_vec())).collect();
        assert_eq!(found, model.clone().into_iter().filter(|(key, _)| key.starts_with(&prefix)).collect::<Vec<_>>());
    }
    for key in (0..=u8::MAX).map(key) {
        assert_eq!(table.get(&key).as_deref(), model.get(&key).map(Vec::as_slice));
    }
}

/// Overwrites every key with a value that does not compress.
fn overwrite(table: &mut Table, round: u8) -> Model {
    let value = |n| (0..20).flat_map(|part| keys::hash(&[round, n, part]).to_be_bytes()).collect();
    let model: Model = (0..=u8::MAX).map(|n| (key(n), value(n))).collect();
    model.iter().for_each(|(key, value)| table.insert(key.clone(), value.clone()));
    model
}

fn commit(opened: &mut OpenStateStore, round: u8, table: &Table) {
    opened.commit(Checkpoint::prepare(&opened.store, vec![round], &[table]));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn a_table_and_its_clones_agree_with_maps(
        writes in prop::collection::vec((any::<u8>(), prop::option::of(prop_oneof![9 => 0..300usize, 1 => 0..9000usize])), 0..900),
    ) {
        let opened = open(&MemoryDisk::new(&Faults::new())).unwrap();
        let (mut table, mut model, mut clones) = (Table::new(&opened.store), Model::new(), Vec::new());
        for (step, (n, length)) in writes.into_iter().enumerate() {
            if let Some(length) = length {
                table.insert(key(n), vec![step as u8; length]);
                model.insert(key(n), vec![step as u8; length]);
            } else {
                table.remove(key(n));
                model.remove(&key(n));
            }
            if step % 200 == 199 {
                clones.push((table.clone(), model.clone()));
            }
        }
        assert_same(&table, &model);
        clones.iter().for_each(|(table, model)| assert_same(table, model));
    }
}

#[test]
fn space_and_runs_stay_bounded_under_churn() {
    let disk = MemoryDisk::new(&Faults::new());
    let mut opened = open(&disk).unwrap();
    let mut table = Table::new(&opened.store);
    for round in 0..50 {
        overwrite(&mut table, round);
        commit(&mut opened, round, &table);
        let bytes: usize = disk.keys("state").iter().map(|(_, bytes)| bytes).sum();
        assert!((256 * 160..2 * 256 * 160).contains(&bytes) && table.layers.len() < 12, "{bytes} {table:?}");
    }
}

#[test]
fn a_power_cut_leaves_a_whole_checkpoint_and_no_other_runs() {
    let mut found = Vec::new();
    for cut in (0..4000).step_by(37) {
        let faults = Faults::new();
        let disk = MemoryDisk::new(&faults);
        let mut opened = open(&disk).unwrap();
        faults.cut_at(faults.operations() + cut);
        let (mut table, mut models) = (Table::new(&opened.store), Vec::new());
        for round in 0..3 {
            models.push(overwrite(&mut table, round));
            commit(&mut opened, round, &table);
        }
        let reopened = open(&disk.crash(disk.unsynced() / 2, &Faults::new())).unwrap();
        let runs = reopened.checkpoint().map_or(0, |checkpoint| {
            found.push(checkpoint.position()[0]);
            assert_same(&checkpoint.tables()[0], &models[usize::from(checkpoint.position()[0])]);
            checkpoint.tables()[0].layers.len()
        });
        assert_eq!(reopened.store.stored_runs().unwrap().len(), runs);
    }
    found.dedup();
    assert_eq!(found, [0, 1, 2]);
}

#[test]
fn every_damaged_or_lost_record_is_detected() {
    let disk = MemoryDisk::new(&Faults::new());
    let mut opened = open(&disk).unwrap();
    let mut table = Table::new(&opened.store);
    overwrite(&mut table, 0);
    commit(&mut opened, 0, &table);
    for (key, _) in disk.keys("state") {
        let copy = disk.crash(0, &Faults::new());
        assert!(copy.corrupt("state", &key, 0) && open(&copy).is_err());
        copy.tree("state").unwrap().write(vec![Change::Remove(key)]).unwrap();
        assert!(open(&copy).ok().is_none_or(|opened| opened.checkpoint().is_none()));
    }
}

#[test]
fn a_full_disk_loses_no_write() {
    let faults = Faults::new();
    let opened = open(&MemoryDisk::new(&faults)).unwrap();
    let mut table = Table::new(&opened.store);
    faults.fail_at(faults.operations() + 40, io::ErrorKind::StorageFull);
    let model = overwrite(&mut table, 0);
    assert_same(&table, &model);
    assert!(opened.store.watch_failure().borrow().is_some());
}

#[test]
fn a_scan_does_not_read_a_large_neighbour() {
    let opened = open(&MemoryDisk::new(&Faults::new())).unwrap();
    let mut table = Table::new(&opened.store);
    table.insert(b"a".into(), vec![1]);
    table.insert(b"b".into(), vec![2; 5000]);
    assert_eq!(table.scan(b"a").count(), 1);
    assert!(table.is_cached(b"a") && !table.is_cached(b"b"));
}

/// Stored filters depend on these hashes.
#[test]
fn hashes_never_change() {
    assert_eq!(keys::hash(b""), 0x2d06_8005_38d3_94c2);
}

/// Otherwise a read that fails during the shutdown would abort the process.
#[test]
fn a_store_stays_watched_while_its_owner_shuts_down() {
    let opened = open(&MemoryDisk::new(&Faults::new())).unwrap();
    assert!(!opened.store.is_watched());

    drop(opened.store.watch_failure());

    assert!(opened.store.is_watched());
}
