import type { RaftServer } from "../../../lib/api/index.ts";
import { critical, type Finding, warning } from "../doctor/finding.ts";
import { sharedAgents } from "./pools.ts";
import { hostOf, programOf, type Side } from "./side.ts";

/** Maps kinds of records that the new servers do not know to their number in the state of the old ones. */
export type LeftOut = ReadonlyMap<string, number>;

/** Records of disco that no program needs: former values of keys, and the authority for certificates of agents. */
const harmless: ReadonlySet<string> = new Set(["kv-history-rule", "kv-revision", "authority"]);

/** Returns what prevents or endangers the move. It must not begin while one of them is critical. */
export function obstacles(from: Side, to: Side, leftOut: LeftOut): readonly Finding[] {
	return [...differences(from, to), ...serversOf(from, to), ...contentOf(from, to, leftOut)];
}

function* differences(from: Side, to: Side): Generator<Finding> {
	if (from.datacenter !== to.datacenter) {
		const text = `the old servers belong to datacenter ${from.datacenter}, the new ones to ${to.datacenter}`;
		yield critical("DATACENTER_DIFFERENT", text, `start the new servers with -datacenter=${from.datacenter}`);
	}
	if (from.gossipKey !== to.gossipKey) {
		const which = to.gossipKey === undefined ? "no key" : "another key";
		const text = `gossip of the new servers uses ${which}, so the agents would not talk to them`;
		const advice =
			from.gossipKey === undefined
				? "start the new servers without a key"
				: "give the new servers the key of the old ones (encrypt); it is in DATA_DIR/serf/local.keyring of each old agent";
		yield critical("GOSSIP_KEY_DIFFERENT", text, advice);
	}
	if (!from.hasOneKey) {
		const text = "agents of the old servers encrypt gossip with different keys";
		yield critical("GOSSIP_KEYS_IN_CHANGE", text, "finish the change of the key first");
	}
	if (from.usesTls && !to.usesTls) {
		const text = "the old servers use TLS, the new ones do not";
		const advice = `give the new servers certificates for server.${from.datacenter}.consul from the same authority (docs/operate/tls.md)`;
		yield critical("TLS_MISSING", text, advice);
	}
	if (!from.usesTls && to.usesTls) {
		const text = "the new servers use TLS, the old ones do not";
		const advice =
			"give all agents certificates first, unless the new servers accept connections without (verify_incoming)";
		yield warning("TLS_NEW", text, advice);
	}
	if (from.hasAcls !== to.hasAcls) {
		const [on, off] = from.hasAcls ? ["old", "new"] : ["new", "old"];
		const text = `access control is on at the ${on} servers and off at the ${off} ones`;
		yield critical("ACCESS_CONTROL_DIFFERENT", text, "use the same settings in acl at the new servers");
	}
}

function* serversOf(from: Side, to: Side): Generator<Finding> {
	if (!from.isLeader) {
		const leader = from.servers.find(({ Leader }) => Leader);
		const text = `${from.node} does not lead the old servers, so it may lack the last writes`;
		const advice = `give the HTTP address of the leader with -from${leader === undefined ? "" : `: ${leader.Node} (${hostOf(leader.Address)})`}`;
		yield critical("OLD_LEADER_NEEDED", text, advice);
	}
	if (from.isOnEtcd) {
		const text =
			"the old servers keep their state in etcd, so the last one would still accept writes when the others are stopped";
		const advice =
			"pause the programs that write, and move the state with disco snapshot save and restore (docs/operate/etcd-engine.md)";
		yield critical("OLD_STATE_IN_ETCD", text, advice);
	}
	if (from.leavesWhenStopped) {
		const text = "the old servers leave the cluster when they are stopped, which takes long and prevents the way back";
		yield critical(
			"SERVERS_LEAVE",
			text,
			"set leave_on_terminate = false at the old servers, and restart them one by one",
		);
	}
	const taken = new Set(from.servers.map(({ Node }) => Node.toLowerCase()));
	const same = to.servers.filter(({ Node }) => taken.has(Node.toLowerCase())).map(({ Node }) => Node);
	if (same.length > 0) {
		const text = `old and new servers have the same names: ${same.join(", ")}`;
		const advice =
			"give the address of a new server with -http-addr, and start the new servers with other names (-node) and empty data directories";
		yield critical("NAMES_TAKEN", text, advice);
	}
	if ((to.hasData && !from.hasData) || (to.clients.length > 0 && from.clients.length === 0)) {
		const text = "the new servers are in use and the old ones are not, and a move replaces the data of the new ones";
		yield critical("SIDES_SWAPPED", text, "give the old servers with -from, and the new ones with -http-addr");
	}
	const shared = same.length > 0 ? [] : sharedAgents(from, to);
	if (shared.length > 0 || to.remoteServers.length > 0) {
		const who = shared.length > 0 ? `these agents (${shared.join(", ")})` : "servers of other datacenters";
		const text = `${who} already know the new servers, and writes that the new servers accept before the move would be lost`;
		const advice =
			"stop the new servers, and start them with other names, empty data directories, retry_join with only each other's addresses, and no retry_join_wan (docs/start/move.md)";
		yield critical("AGENTS_USE_BOTH", text, advice);
	}
	if (to.servers.length === 0 || !to.servers.some(({ Leader }) => Leader)) {
		const text = "the new servers have no leader";
		yield critical(
			"NEW_LEADER_MISSING",
			text,
			"start all new servers, and wait until disco operator raft list-peers shows a leader",
		);
	}
	if (to.servers.length < from.servers.length) {
		const text = `there are ${to.servers.length} new servers for ${from.servers.length} old ones`;
		yield warning("FEWER_SERVERS", text, "start more servers, now or afterwards; three survive the loss of one");
	}
	if (from.servers.length === 1) {
		const text = "with one old server, writes cannot be stopped before the snapshot, so the last moment may be lost";
		yield warning("ONE_OLD_SERVER", text, "pause the programs that write");
	}
}

/** Warns about old servers whose ports this machine cannot reach, because the command then sees later that they have stopped. */
export function* unreached(others: readonly RaftServer[], reached: readonly RaftServer[]): Generator<Finding> {
	const names = others.filter((server) => !reached.includes(server)).map(({ Node, Address }) => `${Node} (${Address})`);
	if (names.length === 0) return;
	const text = `this machine cannot connect to ${names.join(", ")}, so writes wait 15 s longer, until it is certain that these servers have stopped`;
	yield warning("OLD_SERVERS_UNREACHED", text, "run this command on a machine that reaches them, such as a new server");
}

function* contentOf(from: Side, to: Side, leftOut: LeftOut): Generator<Finding> {
	const lost = [...leftOut].filter(([kind]) => !harmless.has(kind)).map(([kind, count]) => `${kind}=${count}`);
	if (lost.length === 0) return;
	const text = `${programOf(to)} does not have these records of ${programOf(from)}: ${lost.join(", ")}`;
	yield warning("CONTENT_LEFT_OUT", text, "do not continue if programs need them; they belong to the service mesh");
}
