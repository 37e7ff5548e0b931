import type { RaftServer } from "../../../protocol/api/index.ts";
import { critical, type Finding, warning } from "../../../status/text/finding.ts";
import { findSharedAgents } from "./pools.ts";
import { parseHost, productName, type Side } from "./side.ts";

/** Maps each record type that the new servers do not support to its count in the old servers' state. */
export type OmittedRecords = ReadonlyMap<string, number>;

/**
 * Record types that exist only in disco and can be dropped without a warning, because no program depends on them: the
 * history of keys, and the CA for agent certificates.
 */
const harmlessKinds: ReadonlySet<string> = new Set([
	"kv-history-rule",
	"kv-revision",
	"secret-kv-revision",
	"authority",
]);

/**
 * Returns everything that prevents or endangers the migration from the old servers (`from`) to the new ones (`to`). The
 * migration must not start while any finding is critical.
 */
export function findObstacles(
	from: Side,
	to: Side,
	omitted: OmittedRecords,
	{ areWritesPaused = false, isPlan = false } = {},
): readonly Finding[] {
	return [
		...settingsObstacles(from, to),
		...oldServerObstacles(from),
		...(areWritesPaused ? [] : singleServerObstacles(from, isPlan)),
		...newServerObstacles(from, to),
		...serverCountWarnings(from, to),
		...contentObstacles(from, to, omitted),
	];
}

function* settingsObstacles(from: Side, to: Side): Generator<Finding> {
	if (from.datacenter !== to.datacenter) {
		const text = `the old servers belong to datacenter ${from.datacenter}, the new ones to ${to.datacenter}`;
		yield critical("DATACENTER_DIFFERENT", text, `start the new servers with -datacenter=${from.datacenter}`);
	}

	if (from.gossipKey !== to.gossipKey) {
		const keyDescription = to.gossipKey === undefined ? "no key" : "a different key";
		const text = `the new servers use ${keyDescription} for gossip, so the agents could not communicate with them`;
		const advice =
			from.gossipKey === undefined
				? "start the new servers without a key"
				: "set encrypt on the new servers to the old servers' key, which is in DATA_DIR/serf/local.keyring on each old agent";
		yield critical("GOSSIP_KEY_DIFFERENT", text, advice);
	}
	if (!from.hasOneKey) {
		const text = "the agents in the old cluster encrypt gossip with different keys";
		yield critical("GOSSIP_KEYS_IN_CHANGE", text, "finish the key rotation first");
	}

	if (from.usesTls && !to.usesTls) {
		const text = "the old servers use TLS, the new ones do not";
		const advice = `give the new servers certificates for server.${from.datacenter}.consul from the same CA (docs/reference/security.md#tls-with-your-own-certificates)`;
		yield critical("TLS_MISSING", text, advice);
	}
	if (!from.usesTls && to.usesTls) {
		const text = "the new servers use TLS, the old ones do not";
		const advice =
			"give all agents certificates first, unless the new servers accept connections without a certificate (verify_incoming)";
		yield warning("TLS_NEW", text, advice);
	}

	if (from.hasAcls !== to.hasAcls) {
		const [enabledSide, disabledSide] = from.hasAcls ? ["old", "new"] : ["new", "old"];
		const text = `access control is enabled on the ${enabledSide} servers but disabled on the ${disabledSide} ones`;
		yield critical("ACCESS_CONTROL_DIFFERENT", text, "use the same acl settings on the new servers");
	}
}

/** A plan copies nothing, so its programs may still write. */
function* singleServerObstacles(from: Side, isPlan: boolean): Generator<Finding> {
	if (from.servers.length !== 1) return;

	const text = "a single old server accepts writes until it stops, and those that follow the copy would be lost";
	yield (isPlan ? warning : critical)("ONE_OLD_SERVER", text, "pause the programs that write, and add -writes-paused");
}

/** Checks that the old servers can hand over their latest state and be stopped safely. */
function* oldServerObstacles(from: Side): Generator<Finding> {
	if (!from.isLeader) {
		const leader = from.servers.find(({ Leader }) => Leader);
		const text = `${from.node} is not the leader of the old servers, so it may be missing the latest writes`;
		const leaderHint = leader === undefined ? "" : `: ${leader.Node} (${parseHost(leader.Address)})`;
		const advice = `pass the leader's HTTP address with -from${leaderHint}`;
		yield critical("OLD_LEADER_NEEDED", text, advice);
	}

	if (from.isOnEtcd) {
		const text =
			"the old servers keep their state in etcd, so the last one would still accept writes when the others are stopped";
		const advice =
			"pause the programs that write, and move the state with disco snapshot save and restore (docs/reference/cluster.md#state-in-etcd)";
		yield critical("OLD_STATE_IN_ETCD", text, advice);
	}

	if (from.leavesWhenStopped) {
		const text =
			"the old servers leave the cluster when they are stopped, which is slow and makes a rollback impossible";
		yield critical(
			"SERVERS_LEAVE",
			text,
			"set leave_on_terminate = false on the old servers, and restart them one by one",
		);
	}
}

/** Checks that the new servers are separate from the old cluster, are not in use yet, and have a leader. */
function* newServerObstacles(from: Side, to: Side): Generator<Finding> {
	const oldNames = new Set(from.servers.map(({ Node }) => Node.toLowerCase()));
	const duplicateNames = to.servers.filter(({ Node }) => oldNames.has(Node.toLowerCase())).map(({ Node }) => Node);
	if (duplicateNames.length > 0) {
		const text = `old and new servers have the same names: ${duplicateNames.join(", ")}`;
		const advice =
			"pass the address of a new server with -http-addr, and start the new servers with different names (-node) and empty data directories";
		yield critical("NAMES_TAKEN", text, advice);
	}

	const onlyNewHaveData = to.hasData && !from.hasData;
	const onlyNewHaveClients = to.clients.length > 0 && from.clients.length === 0;
	if (onlyNewHaveData || onlyNewHaveClients) {
		const text =
			"the old and new servers seem to be swapped: only the new ones are in use, and migrating would replace the new servers' data";
		yield critical("SIDES_SWAPPED", text, "specify the old servers with -from, and the new ones with -http-addr");
	}

	// Agents are compared by name, so servers with duplicate names would wrongly be reported here a second time.
	const sharedAgents = duplicateNames.length > 0 ? [] : findSharedAgents(from, to);
	if (sharedAgents.length > 0 || to.remoteServers.length > 0) {
		const subject =
			sharedAgents.length > 0 ? `these agents (${sharedAgents.join(", ")})` : "servers in other datacenters";
		const text = `${subject} already know the new servers, and writes that the new servers accept before the migration would be lost`;
		const advice =
			"stop the new servers, and start them with different names and empty data directories. List only the new servers in their retry_join, and leave retry_join_wan unset (docs/migration/move.md)";
		yield critical("AGENTS_USE_BOTH", text, advice);
	}

	if (to.refusesAgents && from.clients.length + from.remoteServers.length > 0) {
		const text = "the new server listens for other agents only on loopback, so the old cluster's agents cannot use it";
		yield critical("NEW_SERVER_ALONE", text, "restart the new server with -bind=ADDRESS");
	}

	if (to.servers.length === 0 || !to.servers.some(({ Leader }) => Leader)) {
		const text = "the new servers have no leader";
		yield critical(
			"NEW_LEADER_MISSING",
			text,
			"start all new servers, and wait until disco operator raft list-peers shows a leader",
		);
	}
}

function* serverCountWarnings(from: Side, to: Side): Generator<Finding> {
	if (to.servers.length < from.servers.length) {
		const text = `there are fewer new servers (${to.servers.length}) than old ones (${from.servers.length})`;
		yield warning(
			"FEWER_SERVERS",
			text,
			"start more servers, now or afterwards; three servers can survive the loss of one",
		);
	}
}

/**
 * Warns about old servers whose ports this machine cannot reach, because it then takes longer to detect that they have
 * stopped.
 */
export function* unreachableServerWarnings(
	oldFollowers: readonly RaftServer[],
	reachableServers: readonly RaftServer[],
): Generator<Finding> {
	const names = oldFollowers
		.filter((server) => !reachableServers.includes(server))
		.map(({ Node, Address }) => `${Node} (${Address})`);
	if (names.length === 0) return;

	const text = `this machine cannot connect to ${names.join(", ")}, so writes will be paused 15 s longer to make sure that these servers have stopped`;
	yield warning(
		"OLD_SERVERS_UNREACHED",
		text,
		"run this command on a machine that can reach these servers, such as a new server",
	);
}

function* contentObstacles(from: Side, to: Side, omitted: OmittedRecords): Generator<Finding> {
	if (omitted.has("secret-kv")) {
		const text = `${productName(to)} has no secret keys, so ${omitted.get("secret-kv")} of the keys would be lost`;
		yield critical("SECRETS_LEFT_OUT", text, "turn each into an ordinary key with disco kv put -plain, or delete it");
	}

	const lostRecords = [...omitted]
		.filter(([kind]) => !harmlessKinds.has(kind) && kind !== "secret-kv")
		.map(([kind, count]) => `${kind}=${count}`);
	if (lostRecords.length === 0) return;
	const text = `${productName(to)} does not support these records from ${productName(from)}: ${lostRecords.join(", ")}`;
	yield warning(
		"CONTENT_LEFT_OUT",
		text,
		"these records belong to the service mesh; do not continue if any program needs them",
	);
}
