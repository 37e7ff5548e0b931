import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { openEtcdClient } from "../../agent/etcd/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { createCa, createKeyPair, signCertificate } from "../../lib/x509/index.ts";
import { newNetwork } from "../support/addresses.ts";
import { type EtcdCluster, type EtcdOptions, startEtcd } from "../support/etcd.ts";
import { eventually } from "../support/programs.ts";
import { renewalCounts, type TestServer, type TestServerOptions, testServer } from "./server.ts";

const network = newNetwork();

const base64 = (text: string) => Buffer.from(text).toString("base64");
/** A longer timeout, because client calls time out after a second by default. */
const patient = { timeoutMs: 30_000 };

/**
 * Tests the failures in docs/reference/cluster.md with real etcd members. The ones that take minutes are in
 * members.test.ts.
 */
describe("a log in etcd", () => {
	const ends: (() => Promise<void>)[] = [];
	afterEach(async () => {
		for (const end of ends.splice(0).reverse()) await end();
	});

	async function etcdWith(options: EtcdOptions = {}): Promise<EtcdCluster> {
		const etcd = await startEtcd({ host: `${network}.4`, ...options });
		ends.push(() => etcd.stop());
		return etcd;
	}
	async function server(etcd: EtcdCluster, options: TestServerOptions = {}): Promise<TestServer> {
		const made = testServer(etcd, options);
		ends.push(() => made.log.close());
		await made.log.start();
		return made;
	}
	const waitUntilLeader = ({ log }: TestServer) => eventually("this server leads", () => log.state().role === "leader");
	/** Retries a write until it succeeds. Only a rejected write is safe to retry. */
	const writes = ({ write }: TestServer, text: string) => eventually(`the write of ${text}`, () => write(text));

	test("refuses writes while etcd is out of space, and continues when it has space again", async () => {
		const etcd = await etcdWith({ flags: ["--quota-backend-bytes=16777216"] });
		const first = await server(etcd, { leaseMs: 60_000 });
		await waitUntilLeader(first);
		await first.write("a");
		await first.client.grantLease(7, 60, patient);

		const put = { key: base64("other"), value: Buffer.alloc(1_000_000).toString("base64") };
		for (let isFull = false; !isFull; )
			isFull = await etcd.post("kv/put", put).then(
				() => false,
				(error: Error) => error.message.includes("space exceeded"),
			);

		await expect(first.write("b")).rejects.toMatchObject({
			code: "LOG_UNAVAILABLE",
			retryable: true,
			message:
				'failed to write: etcd is out of space (alarm NOSPACE); compact and defragment it, then run "etcdctl alarm disarm"',
		});
		expect(await first.client.status(patient)).toMatchObject({ hasNoSpace: true });

		// Leases can still be renewed, so reads continue.
		expect(await first.client.renewLease(7, patient)).toBeGreaterThan(0);
		await first.log.verifyLeader();

		const { header } = (await etcd.post("kv/range", { key: put.key })) as { header: { revision: string } };
		await etcd.post("kv/compaction", { revision: header.revision, physical: true });
		await etcd.post("maintenance/defragment", {});

		const { alarms } = (await etcd.post("maintenance/alarm", {})) as { alarms: readonly object[] };
		for (const alarm of alarms) await etcd.post("maintenance/alarm", { action: "DEACTIVATE", ...alarm });
		await writes(first, "c");
		expect(first.machine.items).toEqual(["a", "c"]);
	});

	test("renews a lease without a call that etcd counts as failed", async () => {
		const etcd = await etcdWith();
		const { client } = testServer(etcd);
		ends.push(async () => client.close());
		await client.grantLease(7, 60, patient);
		for (let count = 0; count < 10; count++) expect(await client.renewLease(7, patient)).toBeGreaterThan(0);
		await eventually("ten successful renewals", async () => (await renewalCounts(etcd)).join() === "OK 10");
	});

	test("logs in again when its token has expired, and explains a refused login", async () => {
		const etcd = await etcdWith({ flags: ["--auth-token-ttl=1", "--bcrypt-cost=4"] });
		const prefix = base64("disco/dc1/");
		const rangeEnd = base64("disco/dc10");
		await etcd.post("auth/user/add", { name: "root", password: "r" });
		await etcd.post("auth/role/add", { name: "root" });
		await etcd.post("auth/user/grant", { user: "root", role: "root" });
		await etcd.post("auth/role/add", { name: "disco" });
		await etcd.post("auth/role/grant", {
			name: "disco",
			perm: { permType: "READWRITE", key: prefix, range_end: rangeEnd },
		});
		await etcd.post("auth/user/add", { name: "disco", password: "secret-1" });
		await etcd.post("auth/user/grant", { user: "disco", role: "disco" });

		const login = (password: string) => ({ login: { user: "disco", password: () => password } });
		const first = await server(etcd, login("secret-1"));
		await waitUntilLeader(first);
		await etcd.post("auth/enable", {});

		const second = await server(etcd, { id: "s2", ...login("secret-1") });
		for (let at = 0; at < 4; at++) {
			await writes(first, String(at));
			// Wait for longer than an unused token stays valid.
			await new Promise((resolve) => setTimeout(resolve, 1_200));
		}

		await eventually("the other server has everything", () => second.machine.items.length === 4);
		expect(first.machine.items).toEqual(["0", "1", "2", "3"]);
		// The login takes longer than the call timeout.
		let lagMs = 2_000;

		const password = () => {
			lagMs = 0;
			return "secret-1";
		};

		const slow = openEtcdClient({
			endpoints: etcd.members,
			clock: { ...nodeClock, nowMs: () => Date.now() - lagMs },
			logger: silentLogger,
			login: { user: "disco", password },
		});

		ends.push(async () => slow.close());
		const { succeeded } = await slow.transact({ success: [{ type: "get", key: "disco/dc1/head" }] });
		expect(succeeded).toBe(true);

		const refusals: string[] = [];
		for (const options of [login("secret-2"), {}, { ...login("secret-1"), prefix: "elsewhere/" }])
			await server(etcd, options).catch((error: Error & { code: string }) => {
				expect(error.code).toBe("ENGINE_REFUSED");
				refusals.push(error.message);
			});

		expect(refusals).toHaveLength(3);
		expect(refusals.join()).not.toContain("secret");
	});

	test("uses TLS with a client certificate", async () => {
		const dir = mkdtempSync(join(tmpdir(), "disco-etcd-tls-"));
		ends.push(async () => rmSync(dir, { recursive: true }));
		const nowMs = Date.now();
		const authority = createCa({ commonName: "etcd CA" }, { days: 2, nowMs });

		const issue = (commonName: string) => {
			const { publicKey, privateKey } = createKeyPair();
			const subject = { commonName, ipAddresses: [`${network}.4`] };
			return { key: privateKey, cert: signCertificate(authority, { publicKey, subject, days: 1, nowMs }) };
		};

		const own = issue("etcd");
		const files = { "ca.pem": authority.certificate, "cert.pem": own.cert, "key.pem": own.key };
		for (const [name, content] of Object.entries(files)) writeFileSync(join(dir, name), content);

		const etcd = await etcdWith({
			flags: [
				...[`--cert-file=${dir}/cert.pem`, `--key-file=${dir}/key.pem`],
				...[`--trusted-ca-file=${dir}/ca.pem`, "--client-cert-auth"],
			],
		});
		const ca = authority.certificate;
		const first = await server(etcd, { leaseMs: 60_000, tls: () => ({ ca, ...issue("disco") }) });

		await waitUntilLeader(first);
		expect(await first.write("a")).toBe(2);
		const stranger = createCa({ commonName: "stranger" }, { days: 2, nowMs }).certificate;
		const refused = [{ ca: stranger, ...issue("disco") }, { ca, serverName: "other", ...issue("disco") }, { ca }];
		for (const tls of refused.map((files) => () => files))
			await expect(server(etcd, { tls })).rejects.toMatchObject({ code: "ENGINE_REFUSED" });
	});

	test("loads the older state when etcd was restored from a backup", async () => {
		const etcd = await etcdWith();
		const [member] = etcd.members;
		const [first, second] = [await server(etcd, { id: "s1" }), await server(etcd, { id: "s2" })];
		if (member === undefined) throw new Error("no member");

		const leader = () => eventually("a leader", () => [first, second].find(({ log }) => log.state().role === "leader"));
		await (await leader()).write("a");
		await member.kill();
		cpSync(member.dir, `${member.dir}.backup`, { recursive: true });
		await member.start();
		await eventually("a later write", async () => (await leader()).write("later"));
		await eventually("both have it", () => [first, second].every(({ machine }) => machine.items.includes("later")));
		await member.kill();
		rmSync(member.dir, { recursive: true });
		cpSync(`${member.dir}.backup`, member.dir, { recursive: true });
		await member.start();
		await eventually("the older state", () => [first, second].every(({ machine }) => machine.items.join() === "a"));
		await eventually("a new write", async () => (await leader()).write("b"));
		await eventually("both have it", () => [first, second].every(({ machine }) => machine.items.join() === "a,b"));

		expect([...first.lines, ...second.lines].join("")).toContain("does not contain this server's last entry");
	});
});
