import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { storeKeys } from "../../balancer/certificates/store-keys.ts";
import { importAcme } from "../../cli/commands/routes/import-acme.ts";
import { type Client, kvText } from "../../client/index.ts";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { type TestPair, testCa } from "../../lib/x509/testing/test-ca.ts";
import { RuntimeCertificates } from "../../template/haproxy/index.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { type Pebble, startPebble } from "../support/pebble.ts";
import { eventually, succeed } from "../support/programs.ts";
import { type Application, newDir, register, startApplication, startBalancer, type TestBalancer } from "./support.ts";

const host = newHost();
const dir = newDir();
const dataDir = join(dir.path, "data");
const previous = testCa("Former authority");
let agent: DevAgent;
let pebble: Pebble;
let application: Application;
let balancer: TestBalancer;
let httpPort: number;

const entry = ({ cert, key }: TestPair) => ({
	domain: { main: new X509Certificate(cert).subject.slice(3) },
	certificate: btoa(cert),
	key: btoa(key),
	Store: "default",
});
const fileOf = (...pairs: readonly TestPair[]) => ({
	unused: { Account: null, Certificates: null },
	letsencrypt: { Account: {}, Certificates: pairs.map(entry) },
});
const stored = async () => (await agent.client.kv.list("")).value;
const route = (name: string) => register(agent.client, name.replaceAll(".", "-"), application, { route: name });

function run(document: unknown, more: { dry?: boolean; keyFile?: string; client?: Client } = {}) {
	const io = {
		stdout() {},
		stderr() {},
		stdin: async () => Buffer.alloc(0),
		env: { DISCO_BALANCER_DATA_DIR: dataDir },
	};
	return importAcme(document, { client: agent.client, io, dry: false, keyFile: undefined, ...more });
}

async function start(): Promise<void> {
	const { args, env } = pebble;
	balancer = await startBalancer({ host, httpPort, agent: agent.address, dataDir, args, env, ca: previous.cert });
}

beforeAll(async () => {
	mkdirSync(dataDir);
	httpPort = await freePort(host);
	application = await startApplication(host, "app");
	pebble = await startPebble({ host, dir: dir.path, httpPort });
	agent = await startDevAgent(discoWords, host);
});
afterAll(async () => {
	await balancer?.stop();
	await Promise.all([agent?.stop(), pebble?.stop(), application?.close()]);
	dir.remove();
});

test("a dry run lists what it would take and leave out, and changes nothing", async () => {
	const good = previous.issue(["good.example.com"]);
	const file = fileOf(
		good,
		good,
		previous.issue(["old.example.com"], { agedDays: 3 }),
		{ ...previous.issue(["mixed.example.com"]), key: good.key },
		{ ...previous.issue(["cut.example.com"]), key: good.key.slice(0, 90) },
		testCa("(STAGING) Authority").issue(["trial.example.com"]),
		previous.issue(["nas.internal"]),
	);
	const reasons = [/old.*expired on/, /mixed.*does not match/, /cut.*damaged/, /trial.*staging/, /nas.*local names/];

	expect(await run(file, { dry: true })).toEqual({
		imported: [expect.stringMatching(/^certificate for good.example.com.*valid until/)],
		leftOut: reasons.map((reason) => expect.stringMatching(reason)),
	});

	const ofVersion1 = { Certificates: [{ Certificate: btoa(good.cert), Key: btoa(good.key) }, null] };
	expect(await run(ofVersion1, { dry: true })).toMatchObject({ imported: { length: 1 }, leftOut: { length: 1 } });
	for (const other of [null, [], { http: {} }]) await expect(run(other)).rejects.toThrow("not a Traefik acme.json");
	expect([await stored(), readdirSync(dataDir)]).toEqual([[], []]);
});

test("certificates serve earlier and later routes without an order, and their keys are sealed", async () => {
	const names = ["shop.example.net", "www.example.net", "example.com", "a.example.com", "b.example.com"];
	for (const name of names) await pebble.resolve(name, host);
	await route("shop.example.net");
	await run(
		fileOf(previous.issue(["example.com", "*.example.com"], { agedDays: 0.1 }), previous.issue(names.slice(0, 2))),
	);
	await start();

	for (const name of names) {
		await route(name);
		await balancer.until(`https://${name}/`, "app");
	}
	expect(pebble.counts().orders).toBe(0);
	expect((await stored()).map(kvText).join()).not.toMatch(/PRIVATE KEY|MIGHAgEAMBMGByqGSM49/);

	await eventually("the wildcard's file", () => existsSync(join(dataDir, "run/certificates/+.example.com.pem")));
	expect(readdirSync(join(dataDir, "run/certificates"))).not.toContain("a.example.com.pem");
});

test("a host below a wildcard keeps its own certificate with an RSA key", async () => {
	const [certFile, keyFile] = [join(dir.path, "rsa.crt"), join(dir.path, "rsa.key")];
	const words = "req -x509 -newkey rsa:2048 -nodes -days 9 -subj /CN=b.example.com".split(" ");
	await succeed("openssl", [...words, "-out", certFile, "-keyout", keyFile]);
	const cert = readFileSync(certFile, "utf8");
	await run(fileOf({ cert, key: await succeed("openssl", ["rsa", "-traditional", "-in", keyFile]) }));
	await balancer.until("https://b.example.com/", "app", { ca: cert });
	await balancer.until("https://a.example.com/", "app");
});

test("an entry that a reload has already loaded is not added again, and a double one can be deleted", async () => {
	const tell = async (command: string) =>
		(await nodeHaproxyClient.ask({ path: join(dataDir, "run/haproxy.sock") }, command, 30_000)).trim();
	const [path, file] = [join(dataDir, "run/certificates.txt"), join(dataDir, "twice.pem")];
	const count = async () => (await tell(`show ssl crt-list ${path}`)).split(file).length - 1;
	const { cert, key } = previous.issue(["twice.example.org"]);
	const [list, outdated] = [new RuntimeCertificates(path, tell), new RuntimeCertificates(path, tell)];
	for (const each of [list, outdated]) await each.set(file, "twice.example.org", cert + key);
	expect(await count()).toBe(1);
	await tell(`add ssl crt-list ${path} ${file}`);
	expect(await count()).toBe(2);
	await list.delete(file);
	expect(await count()).toBe(0);
});

test("an import that fails changes nothing", async () => {
	const keys = async () => (await stored()).filter(({ Key }) => Key.includes("import"));
	const before = await keys();
	const file = fileOf(previous.issue(["one.example.org"]), previous.issue(["two.example.org"]));
	const keyFile = join(dir.path, "other.key");
	await expect(run(file, { keyFile })).rejects.toThrow("no key file found at");
	writeFileSync(keyFile, Buffer.alloc(32).toString("base64"));
	await expect(run(file, { keyFile, dry: true })).rejects.toThrow("contains a different secret");
	const txn = { ...agent.client.txn, kv: () => Promise.reject(new Error("no leader")) };
	await expect(run(file, { client: { ...agent.client, txn } })).rejects.toThrow("no leader");
	expect(await keys()).toEqual(before);
});

test("a certificate that is due serves until our own order replaces it", async () => {
	await run(fileOf(previous.issue(["due.example.org"], { agedDays: 1.5 })));
	await route("due.example.org");
	await balancer.until("https://due.example.org/", "app");
	await pebble.resolve("due.example.org", host);
	await balancer.until("https://due.example.org/", "app", { ca: pebble.root });
	expect(pebble.counts().orders).toBe(1);
});

test("a host orders its own certificate on request, and after its imported one was deleted", async () => {
	await succeed(process.execPath, [
		"dist/disco.js",
		"routes",
		"renew",
		`-http-addr=${agent.address}`,
		"www.example.net",
	]);
	await balancer.until("https://www.example.net/", "app", { ca: pebble.root });
	await balancer.until("https://shop.example.net/", "app");

	const { kv } = agent.client;
	const list = String((await kv.raw(storeKeys.imports)).value);
	await run(fileOf(previous.issue(["gone.example.org"])));
	await pebble.resolve("gone.example.org", host);
	await route("gone.example.org");
	await balancer.until("https://gone.example.org/", "app");

	await kv.put(storeKeys.imports, list);
	await balancer.until("https://gone.example.org/", "app", { ca: pebble.root });
});

test("keeps them if the agent loses its data", async () => {
	const { kv } = agent.client;
	await succeed(process.execPath, [
		"dist/disco.js",
		"kv",
		"delete",
		`-http-addr=${agent.address}`,
		"-recurse",
		storeKeys.watched,
	]);
	await eventually("the restored certificates", async () => (await kv.keys(storeKeys.hosts)).value.length === 3);
	await balancer.until("https://a.example.com/", "app");
});

test("a balancer restarts with them while the agent is down", async () => {
	await balancer.stop();
	await agent.stop();
	await start();
	expect((await balancer.ask("https://a.example.com/")).status).toBe(200);
});
