import { routeKeys } from "../../protocol/routes/index.ts";
import { medianMs, runMs, settledMs } from "./cpu.ts";
import { catalog, exportedKeys, generate, keys, putKeys, send, sendAll, writeInput } from "./inputs.ts";
import type { DataSet, Row, Site } from "./row.ts";

/** Prepares one run of a command, and returns its arguments. The preparation is not measured. */
type Prepare = (site: Site, round: number) => Promise<string> | string;

/** `kv mv` needs two writes for each key, and one change has at most 4,096. */
const fewKeys: DataSet = { size: 200, fill: (site) => putKeys(site, "app") };
/** `kv log` reads at most 1,000 keys. */
const loggedKeys: DataSet = { ...fewKeys, size: 100 };
const services: DataSet = { size: 50 };
const maintained: DataSet = { size: 50, fill: registerInMaintenance };
const bans: DataSet = { size: 1_000 };
const routeOptions: DataSet = { size: 50, fill: putRouteOptions };
const acl: DataSet = { size: 50, hasAcl: true, fill: putAclRecords };

const runCommand = (site: Site, line: string) => runMs(site, site.agent.name, line.split(" "));

async function registerInMaintenance(site: Site): Promise<void> {
	for (const Name of generate(site, (word) => word)) {
		await send(site, "PUT", "agent/service/register", { Name });
		await send(site, "PUT", `agent/service/maintenance/${Name}?enable=true`);
	}
}

async function putRouteOptions(site: Site): Promise<void> {
	for (const name of generate(site, (word) => word))
		await send(site, "PUT", `kv/${routeKeys.options}${name}`, "compress=true");
}

async function putAclRecords(site: Site): Promise<void> {
	const putEach = (kind: string, make: (Name: string) => object) => sendAll(site, `acl/${kind}`, generate(site, make));
	await putEach("policy", (Name) => ({ Name, Rules: `key_prefix "${Name}/" { policy = "write" }` }));
	await putEach("role", (Name) => ({ Name, Policies: [{ Name }] }));
	await putEach("token", (Name) => ({ Description: Name, Roles: [{ Name }] }));
}

const rulesFile = (site: Site) =>
	writeInput(site, "rules.hcl", generate(site, (word) => `key_prefix "${word}/" { policy = "read" }\n`).join(""));

const servicesFile = (site: Site, round: number) =>
	writeInput(site, "services.json", {
		services: generate(site, (word, at) => ({ name: `${word}-${round}`, port: 2_000 + at, tags: ["a", word] })),
	});

const networks = (site: Site, round: number) =>
	generate(site, (_, at) => `198.${18 + round}.${at >> 8}.${at & 255}`).join(" ");

function traefikFile(site: Site): string {
	const routers = generate(site, (word) => [word, { rule: `Host(\`${word}.example.com\`)`, service: word }]);
	const backends = generate(site, (word) => [word, { loadBalancer: { servers: [{ url: `http://${word}.test` }] } }]);
	const http = { routers: Object.fromEntries(routers), services: Object.fromEntries(backends) };
	return writeInput(site, "dynamic.yml", { http });
}

const withKeys =
	(prefix: string, args: string): Prepare =>
	async (site) => {
		await putKeys(site, prefix);
		return args;
	};

/** Returns a preparation that first runs another command with the same arguments. */
const after =
	(command: string, prepare: (site: Site, round: number) => string): Prepare =>
	async (site, round) => {
		await runCommand(site, `${command} ${prepare(site, round)}`);
		return prepare(site, round);
	};

const savedSnapshot = after("snapshot save", () => "saved.snap");

async function copyToUndo(site: Site, round: number): Promise<string> {
	await runCommand(site, `kv cp -recurse app/ undone${round}/`);
	return String((await send(site, "GET", `kv/undone${round}/?keys`)).index);
}

/** Returns a row for the CPU time of the command and the agent together. */
function commandRow(line: string, data: DataSet, prepare?: Prepare, exitCodes?: number[]): Row {
	const sample = async (site: Site, round: number) => {
		const args = `${line} ${(await prepare?.(site, round)) ?? ""}`.trim().split(" ");
		const { pid } = site.agent.process;
		const beforeMs = await settledMs(pid);
		const commandMs = await runMs(site, site.agent.name, args, exitCodes);
		return commandMs + (await settledMs(pid)) - beforeMs;
	};
	return { name: `disco ${line}`, data, hasPeer: false, measure: (site) => medianMs((round) => sample(site, round)) };
}

const alsoInConsul: readonly Row[] = [
	commandRow("kv get -recurse", keys, () => "app/"),
	commandRow("kv get -keys", keys, () => "-separator= app/"),
	commandRow("kv export", keys, () => "app/"),
	commandRow("snapshot save", keys, () => "saved.snap"),
	commandRow("snapshot inspect", keys, savedSnapshot),
	commandRow("snapshot restore", keys, savedSnapshot),
	commandRow("kv delete -recurse", keys, withKeys("deleted", "deleted/")),
	commandRow("kv import", { size: 500 }, (site, round) => `@${writeInput(site, "in", exportedKeys(site, `${round}`))}`),
	commandRow("catalog nodes", catalog),
	commandRow("catalog services -tags", catalog),
	commandRow("watch -type=nodes", catalog),
	commandRow("services register", services, servicesFile),
	commandRow("services deregister", services, after("services register", servicesFile)),
	commandRow("validate", services, (site) => {
		const agentFile = writeInput(site, "agent.json", { data_dir: "data", bind_addr: site.agent.host });
		return `${agentFile} ${servicesFile(site, 0)}`;
	}),
	commandRow("maint", maintained),
	...["policy", "role", "token"].map((kind) => commandRow(`acl ${kind} list`, acl)),
	commandRow("acl policy create", acl, (site, round) => `-name=new${round} -rules=@${rulesFile(site)}`),
];

export const commandRows: readonly Row[] = [
	...alsoInConsul.map((row) => ({ ...row, hasPeer: true })),
	commandRow("kv search -values", keys, () => "value"),
	commandRow("kv diff", keys, withKeys("copy", "app/ copy/")),
	commandRow("kv log", loggedKeys, () => "app/"),
	commandRow("snapshot decode", keys, savedSnapshot),
	commandRow("snapshot verify", keys, savedSnapshot),
	commandRow("kv cp -recurse", fewKeys, (_, round) => `app/ copy${round}/`),
	commandRow("kv mv -recurse", fewKeys, (site, round) => withKeys("from", `from/ to${round}/`)(site, round)),
	commandRow("kv undo", fewKeys, copyToUndo),
	commandRow("reload", maintained),
	commandRow("services", catalog),
	commandRow("services list", maintained),
	commandRow("operator usage instances", catalog),
	commandRow("status", catalog, undefined, [0, 1, 2]),
	commandRow("dns", catalog, (site) => `-server=${site.agent.host}:8600 api`),
	commandRow("acl explain", acl, (site) => `-rules=${rulesFile(site)} key:read app`, [0, 2]),
	commandRow("routes ban", bans, networks),
	commandRow("routes bans", bans, async (site) => {
		await runCommand(site, `routes ban ${networks(site, 0)}`);
		return "";
	}),
	commandRow("routes unban", bans, after("routes ban", networks)),
	commandRow("routes options list", routeOptions),
	commandRow("routes import traefik -dry -split", services, traefikFile),
];

/** Why a command has no row. Each value lists the commands. */
export const commandsWithoutRow: Readonly<Record<string, string>> = {
	"reads or changes one thing, or a few": `
		acl bootstrap, acl set-agent-token, acl policy delete, acl policy read, acl policy update, acl role create,
		acl role delete, acl role read, acl role update, acl token clone, acl token create, acl token delete,
		acl token read, acl token update, acl auth-method create, acl auth-method delete, acl auth-method list,
		acl auth-method read, acl auth-method update, acl binding-rule create, acl binding-rule delete,
		acl binding-rule list, acl binding-rule read, acl binding-rule update, acl templated-policy list,
		acl templated-policy preview, acl templated-policy read, catalog datacenters, cluster init, cluster join,
		cluster recover, cluster remove, cluster rotate ca, cluster rotate gossip, cluster rotate routes,
		cluster token create, cluster token list, cluster token revoke, complete, completion, force-leave, info, join,
		keygen, kv edit, kv put, kv rollback, leave, log-level, login, logout, notify test, operator autopilot get-config,
		operator autopilot set-config, operator autopilot state, operator raft list-peers, operator raft remove-peer,
		operator raft transfer-leader, routes add, routes adopt, routes ca, routes move, routes options delete,
		routes options set, routes release, routes remove, routes renew, routes reserve, rtt, services weight,
		tls ca create, tls cert create, troubleshoot ports, version`,
	"runs for a given time, or until it is stopped":
		"agent, connect, debug, dev, edge set, edge upgrade, lock, monitor, trace, ui",
	"adds two small files to `snapshot save`": "backup",
	"reads a log of limited length": "acl suggest, routes log",
	"grows with the number of agents, which a single agent cannot show":
		"cluster secure, cluster status, doctor, event, exec, keyring, members, migrate, reachability",
	"needs a balancer, see the benchmark `edge-scale`": "routes",
	"needs Docker, see the benchmark `deploy`": "deploy, rollback",
};
