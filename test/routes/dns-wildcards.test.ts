import { afterAll, beforeAll, expect, test } from "vitest";
import { DnsChallenges } from "../../balancer/certificates/acme/dns-challenges.ts";
import { Secret } from "../../balancer/certificates/secret.ts";
import type { SharedRecords } from "../../balancer/certificates/store.ts";
import { openProvider } from "../../balancer/dns/providers.ts";
import { type JsonObject, parseObject } from "../../lib/json/json-object.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { providerDependencies, startKnot, type TestNameServer } from "../support/name-servers.ts";
import { newDir } from "./support.ts";

const [host, dir] = [newHost(), newDir()];
const { signal } = new AbortController();
const values = ["v".repeat(43)];
const notes = new Map<string, JsonObject>();
const records: SharedRecords = {
	get: (key) => notes.get(key),
	keys: () => notes.keys(),
	async update(_keys, change) {
		for (const [key, value] of Object.entries(change() ?? {})) {
			if (value === undefined) notes.delete(key);
			else notes.set(key, parseObject(JSON.stringify(value)));
		}
		return true;
	},
};
let knot: TestNameServer;

beforeAll(async () => {
	const zones = {
		"example.org": [`ns A ${host}`, "* A 192.0.2.1", "* AAAA 2001:db8::1", "own A 192.0.2.2", "*.apps CNAME own"],
	};
	knot = await startKnot({ host, port: await freePort(host), dir: dir.path, zones });
});
afterAll(async () => {
	await knot?.stop();
	dir.remove();
});

const providerWith = (env = {}) =>
	openProvider("rfc2136", providerDependencies({ ...knot.env, ...env }, knot.resolver));

function challenges(provider = providerWith()): DnsChallenges {
	const secret = new Secret(new Uint8Array(32), nodeRandom);
	const { resolver } = knot;
	return new DnsChallenges({
		provider,
		records,
		secret,
		resolver,
		command: undefined,
		waitMs: 0,
		clock: nodeClock,
		log: silentLogger,
	});
}

async function existing(names: readonly string[]): Promise<readonly string[]> {
	const hosts = await providerWith().readHosts({ id: "example.org", name: "example.org", servers: [] }, names);
	return hosts.filter(({ exists }) => exists).map(({ name }) => name);
}

test("hosts keep the addresses of a wildcard during simultaneous challenges, and no copy remains", async () => {
	const names = ["shop", "www.shop", "a.b", "c.b", "x.apps", "own"].map((label) => `${label}.example.org`);
	const resolveAll = () =>
		Promise.all([...names.map((name) => knot.resolver.resolve4(name)), knot.resolver.resolve6("b.example.org")]);
	const before = await resolveAll();

	const dns = challenges();
	const seen: unknown[] = [];
	await Promise.all(
		names.map((name) => dns.withTxtRecords(name, values, async () => void seen.push(await resolveAll()), signal)),
	);

	expect(seen).toEqual(names.map(() => before));
	expect([await existing(names), notes.size]).toEqual([["own.example.org"], 0]);
});

test("another balancer removes the copies of one that has crashed", async () => {
	const names = ["crash.example.org"];
	await new Promise(
		(published) => void challenges().withTxtRecords("crash.example.org", values, () => new Promise(published), signal),
	);
	expect(await existing(names)).toEqual(names);

	for (const key of [...notes.keys()].reverse()) await challenges().records.sweep(key);
	expect([await existing(names), notes.size]).toEqual([[], 0]);
});

test("a host whose copies are refused tries HTTP-01 once, if it is reachable", async () => {
	const reader = providerWith({ RFC2136_TSIG_KEY: "reader" });
	const dns = challenges({ ...providerWith(), changeHosts: (...args) => reader.changeHosts(...args) });
	const choose = (problem: string | undefined, hasFailed: boolean) =>
		dns.prepare("shop.example.org", async () => problem, signal, hasFailed);

	expect([await choose(undefined, false), await choose(undefined, true), await choose("closed", false)]).toEqual([
		"http-01",
		"dns-01",
		"dns-01",
	]);
});
