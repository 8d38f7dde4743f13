/** The repair of a ZooKeeper member whose files are damaged. */

import type { Rebuild } from '../../common/problems/rebuild.ts';
import { addRequirement, createStep, VOLUME_REPAIR_HINT } from '../../common/problems/steps.ts';
import { createComparison, JOIN_LINES } from '../shared/logs/comparison.ts';
import { ZOOKEEPER_GUIDES } from './guides.ts';

const JOINED = 'intact/joined';

/**
 * `newest` prints the highest zxid in the names of one kind of file. `zxids` prints the zxids in a log, and fails unless it
 * has read them all. TxnLogToolkit takes some damaged lengths for the end of the log, and still succeeds. With -r, it writes
 * the records that it has read to a second file, whose size without the padding shows whether a record is missing. That
 * size can differ by the bytes of a corrected checksum. A wrong checksum in the last record leaves the last zxid unknown.
 *
 * The name of a log has its first zxid, so only the newest log is read. Each readable copy gets the file `last`.
 */
const READ_LAST_ZXIDS = [
  `newest() { ls "$1" | grep -oE "^($2)[.][0-9a-f]+" | awk -F. '{ print length($2), $2 }' | sort -n | tail -1 | cut -d' ' -f2; }`,
  String.raw`size() { tr -d '\0' <"$1" | wc -c; }`,
  'read_log() { cat "$1" >txn && rm -f txn.fixed && { zkTxnLogToolkit.sh -r -y -v txn >txn.txt 2>txn.err || { [ -f txn.fixed ] || fail "zkTxnLogToolkit.sh fails on $1: $(head -1 txn.err)"; false; }; }; }',
  String.raw`zxids() { read_log "$1" && [ $(size txn) -le $(($(size txn.fixed) + 8)) ] && ! grep -a ' zxid 0x' txn.txt | tail -2 | grep -aq '^CRC' && printf '%d\n' $(grep -aoE ' cxid \w+ zxid \w+' txn.txt | cut -d' ' -f5); }`,
  `rm -rf ${JOINED} damaged/*/rest damaged/*/last intact/*/last; for d in intact/* damaged/*; do zxids "$d/log.$(newest "$d" log)" >txn.list && sort -n txn.list | tail -1 >"$d/last" && cp txn.txt "$d/dump"; done`,
];

/**
 * All members log the same bytes for a transaction (`FileTxnLog`): a checksum, a length, a header that starts with the
 * session, the cxid and the zxid, the content, and one final byte. The last record of the newest intact copy can therefore
 * be found in a damaged log, whatever damage precedes it. Its length is taken from the intact copy. `cut_log` prints the
 * file's header and the records after that one.
 */
const CUT_LOGS = [
  `base=$(for d in intact/*; do [ -s "$d/last" ] && echo "$(cat "$d/last") $d"; done | sort -n | tail -1 | cut -d' ' -f2)`,
  JOIN_LINES,
  String.raw`write_key() { for b in $(printf %016x%08x%016x $(grep -aoE ' session \w+ cxid \w+ zxid \w+' "$base/dump" | tail -1 | cut -d' ' -f3,5,7) | sed 's/../0x& /g'); do printf "\\$(printf %o $b)"; done | join_lines >txn.key; }`,
  `find_key() { join_lines <"$1" | grep -aobFf txn.key | cut -d: -f1 | grep -am1 .; }`,
  `cut_log() { at=$(find_key "$1") && head -c 16 "$1" && tail -c +$((at + length + 2)) "$1"; }`,
];

/**
 * The folder `rest` of a damaged copy gets its later records, if all their checksums are right. ZooKeeper replays logs
 * with a gap, so the zxids must also be consecutive. Each epoch counts from 1, which hides the lost end of an epoch, so a
 * copy is joined to the intact one only if it has every later zxid that any copy has. The server refuses to start with
 * epoch files that are older than its last zxid.
 */
const JOIN_LOGS = [
  `keep_log() { zxids txn.rest >txn.list && ! grep -aq '^CRC' txn.txt && { grep -qx 0 txn.list || { cp txn.rest "$1/log.$(printf %x $(head -1 txn.list))" && cat txn.list; }; }; }`,
  `read_rest() { found=; for z in $(ls "$1" | grep -E '^log[.][0-9a-f]+$' | cut -d. -f2); do if [ $((0x$z)) -gt $last ]; then cp "$1/log.$z" txn.rest; elif cut_log "$1/log.$z" >txn.rest; then found=1; else continue; fi; keep_log "$1/rest" || return; done; [ "$found" ]; }`,
  `has_no_gap() { sort -n txn.new | awk -v last=$last '$1 <= last || $1 > last + 1 && $1 % 2^32 != 1 { exit 1 } { last = $1 }'; }`,
  `[ "$base" ] && last=$(cat "$base/last") && write_key && f=$base/log.$(newest "$base" log) && at=$(find_key "$f") && length=$((0x$(od -An -tx1 -j$((at - 4)) -N4 "$f" | tr -d ' '))) && for d in damaged/*; do mkdir "$d/rest" && read_rest "$d" >txn.new && has_no_gap && sort -n txn.new >"$d/rest/zxids" && cat "$base/last" "$d/rest/zxids" | tail -1 >"$d/last"; done`,
  `for d in damaged/*; do [ -s "$d/rest/zxids" ] && sort -nu damaged/*/rest/zxids | cmp -s - "$d/rest/zxids" && mkdir ${JOINED} && cp "$base"/snapshot.* "$base"/log.* "$d"/rest/log.* ${JOINED} && echo $(($(cat "$d/last") >> 32)) | tee ${JOINED}/currentEpoch >${JOINED}/acceptedEpoch && cp "$d/last" ${JOINED} && break; done`,
];

const COMPARE_ZXIDS = [
  `read_last() { [ -s "$1/last" ] && cat "$1/last" || fail "The newest log of $1 cannot be read to its end."; }`,
  `is_contained() { own=$(read_last "$1") && kept=$(read_last "$2") && for z in $own $((0x0$(newest "$1" 'log|snapshot'))); do [ $z -le $kept ] || fail "$1 has the zxid $(printf %#x $z), but $2 ends at $(printf %#x $kept)." || return; done; }`,
];

/** With -r, TxnLogToolkit gives a damaged record a matching checksum, and leaves its content as it is. */
const AVOID_RECOVERY =
  'Start no member with a log that zkTxnLogToolkit.sh has recovered, because that keeps the damage and the data of the members would differ.';

const COMPARE_COPIES = createComparison({
  preparation:
    'Copy the files in version-2 of the dataDir and dataLogDir of {pods} to a local folder damaged/POD for each pod, and those of every undamaged member to intact/POD. Run these commands in one shell beside those folders, with zkTxnLogToolkit.sh in the PATH.',
  functions: [...READ_LAST_ZXIDS, ...CUT_LOGS, ...JOIN_LOGS, ...COMPARE_ZXIDS],
  joinedFolder: JOINED,
  otherwise: `Empty no member, and keep the copies. ${AVOID_RECOVERY} Its option -d lists the writes that the intact members lack (${ZOOKEEPER_GUIDES.logTool}). Go on only if your application can repeat those writes.`,
});

const INSTALL_JOINED_FILES = createStep(
  'discard-data',
  `After "join", no member may start empty, because only the folder ${JOINED} has every write without the damage. Copy it beside version-2 in the dataDir of {pod}, and its log.* files to the dataLogDir instead if that differs. In one command, rename version-2 to a backup and the copy to version-2. Then restart the pod, skip the next steps, and run diagnose again.`,
);

export const RESYNC = {
  quorumCheck: 'srvr on one of them must show "Mode: leader"',
  repair: [
    ...addRequirement('no-quorum', [COMPARE_COPIES, INSTALL_JOINED_FILES]),
    createStep(
      'discard-data',
      'Move version-2 in the dataDir and dataLogDir of {pod} to a backup folder, and keep myid.',
    ),
    VOLUME_REPAIR_HINT,
    createStep('restart', 'Restart only {pod}, which then copies the data from the leader.'),
  ],
  recovery: `ZooKeeper's guide describes its tool for a damaged transaction log (${ZOOKEEPER_GUIDES.logTool}). Use it only on a copy, and start only one member with the result, from which the others must copy their data. Its recovery keeps the content of a damaged record, so check the znode that it names.`,
} satisfies Rebuild;
