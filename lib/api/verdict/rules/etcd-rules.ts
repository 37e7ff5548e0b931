import type { EtcdFact, Facts } from "../facts.ts";
import { type Finding, failure, warning } from "../finding.ts";

/** Three quarters of etcd's default quota. */
const databaseBytesMax = 1.5 * 1024 ** 3;

/** Rules for servers that keep their log in etcd (`-engine`). */
export const etcdRules: readonly ((facts: Facts) => readonly Finding[])[] = [
	({ etcd, leader }) => {
		if (etcd === undefined || (etcd.isReachable && !etcd.hasNoSpace)) return [];
		if (!etcd.isReachable) return leader === "" ? [] : [etcdFailure(etcd, "writes will fail soon")];
		return leader === "" ? [] : [etcdFailure(etcd, "nothing can be written")];
	},

	({ etcd }) =>
		etcd === undefined || etcd.hasNoSpace || etcd.databaseBytes < databaseBytesMax
			? []
			: [
					warning(
						"etcd-database-large",
						`etcd's database has grown to ${Math.round(etcd.databaseBytes / 1024 ** 2)} MiB; etcd rejects all writes above its quota (2 GiB by default)`,
						"start etcd with --auto-compaction-retention=1h, run etcdctl defrag for each member, or raise --quota-backend-bytes",
					),
				],
];

/** Returns the problem to report when a cluster on etcd has no leader. */
export function noLeaderOnEtcd({ etcd }: Pick<Facts, "etcd">): Finding {
	if (etcd !== undefined && (!etcd.isReachable || etcd.hasNoSpace))
		return etcdFailure(etcd, "no leader can be elected");

	return failure(
		"no-leader",
		"there is no leader, so nothing can be written",
		"after a failure, another server takes over once the lease expires (engine_lease), so try again. If the problem persists, check the servers' logs, and check etcd with etcdctl endpoint health",
	);
}

function etcdFailure(etcd: EtcdFact, consequence: string): Finding {
	if (etcd.isRefused)
		return failure(
			"etcd-refused",
			`etcd rejects this server, so ${consequence}`,
			"correct the options engine_user, engine_password_file and engine_tls, or the user's role in etcd. The server's log has the reason. If you change options, restart the servers one at a time",
		);

	if (!etcd.isReachable)
		return failure(
			"etcd-unreachable",
			`etcd is not responding to this server, so ${consequence}`,
			"check etcd with etcdctl endpoint health, and the network between the servers and etcd. Stale reads and DNS keep working in the meantime; do not restart the servers, because they would be unable to respond until etcd is back",
		);

	return failure(
		"etcd-no-space",
		`etcd is out of space, so ${consequence}`,
		'compact and defragment etcd (etcdctl compact, etcdctl defrag), then run "etcdctl alarm disarm"',
	);
}
