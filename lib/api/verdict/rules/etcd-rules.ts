import type { EtcdFact, Facts } from "../facts.ts";
import { type Found, failure, warning } from "../found.ts";

/** Three quarters of etcd's default quota. */
const databaseBytesMax = 1.5 * 1024 ** 3;

/** Rules for servers that keep their log in etcd (`-engine`). */
export const etcdRules: readonly ((facts: Facts) => readonly Found[])[] = [
	({ etcd, leader }) => {
		if (etcd === undefined || (etcd.isReachable && !etcd.hasNoSpace)) return [];
		if (!etcd.isReachable) return leader === "" ? [] : [etcdFault(etcd, "writes will fail soon")];
		return leader === "" ? [] : [etcdFault(etcd, "nothing can be written")];
	},
	({ etcd }) =>
		etcd === undefined || etcd.hasNoSpace || etcd.databaseBytes < databaseBytesMax
			? []
			: [
					warning(
						"etcd-database-large",
						`etcd's database has ${Math.round(etcd.databaseBytes / 1024 ** 2)} MiB; etcd refuses all writes above its quota (2 GiB by default)`,
						"start etcd with --auto-compaction-retention=1h, run etcdctl defrag for each member, or raise --quota-backend-bytes",
					),
				],
];

/** Returns the problem for a cluster on etcd without a leader. */
export function noLeaderOnEtcd({ etcd }: Pick<Facts, "etcd">): Found {
	if (etcd !== undefined && (!etcd.isReachable || etcd.hasNoSpace)) return etcdFault(etcd, "no server can lead");
	return failure(
		"no-leader",
		"no server leads, so nothing can be written",
		"after a failure, another server leads when the lease has ended (engine_lease): try again. If it lasts, look into the logs of the servers, and check etcd with etcdctl endpoint health",
	);
}

function etcdFault(etcd: EtcdFact, consequence: string): Found {
	if (etcd.isRefused)
		return failure(
			"etcd-refused",
			`etcd refuses this server, so ${consequence}`,
			"correct the options engine_user, engine_password_file and engine_tls, or the user's role in etcd. The server's log has the reason. Restart one server after the other if you have changed options",
		);
	if (!etcd.isReachable)
		return failure(
			"etcd-unreachable",
			`etcd does not answer this server, so ${consequence}`,
			"check etcd with etcdctl endpoint health, and the network between the servers and etcd. Stale reads and DNS continue meanwhile; do not restart the servers, because they could not answer until etcd is back",
		);
	return failure(
		"etcd-no-space",
		`etcd is out of space, so ${consequence}`,
		'compact and defragment etcd (etcdctl compact, etcdctl defrag), then run "etcdctl alarm disarm"',
	);
}
