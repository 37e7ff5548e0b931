import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { testCa } from "../x509/testing/test-ca.ts";
import { parseReadRequest, type SecretRequest } from "./request.ts";
import { hourMs, SimulatedVault } from "./testing/simulated-vault.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-secrets-"));
afterAll(() => rmSync(dir, { recursive: true }));
function file(name: string, text: string): string {
	writeFileSync(join(dir, name), text);
	return join(dir, name);
}

const minuteMs = 60_000;
const read = (path: string) => parseReadRequest(path, false);
const leased = read("db/creds/app");
const warnings = () => server.lines.filter((line) => /^\[(?:WARN|ERROR)/.test(line));
let server: SimulatedVault;
beforeEach(() => {
	server = new SimulatedVault();
});

describe("a lease", () => {
	it("is renewed up to its maximum, and is replaced once before it ends", async () => {
		const vault = server.open();
		const { values } = await server.follow(vault, leased);
		const EndsAt = new Date(server.clock.nowMs() + hourMs).toISOString();
		expect(vault.expiries()).toEqual([{ Name: "vault.read(db/creds/app)", Kind: "lease", EndsAt }]);
		await server.clock.advanceAsync(9.7 * hourMs);
		expect(values).toHaveLength(1);
		await server.clock.advanceAsync(0.2 * hourMs);
		expect(values.map(({ LeaseID }) => server.isValid(LeaseID))).toEqual([true, true]);
	});

	it("stays while failed renewals are repeated, and is replaced when a fifth is left", async () => {
		const { values } = await server.follow(server.open(), leased);
		const failing = (path: string) =>
			path === "sys/leases/renew" ? ([500, { errors: ["no database"] }] as const) : undefined;
		server.override = failing;
		await server.clock.advanceAsync(45 * minuteMs);
		server.override = () => undefined;
		await server.clock.advanceAsync(20 * minuteMs);
		expect([values.length, server.isValid(values[0]?.LeaseID), warnings().length]).toEqual([1, true, 1]);
		server.override = failing;
		await server.clock.advanceAsync(27 * minuteMs);
		expect(values).toHaveLength(1);
		await server.clock.advanceAsync(3 * minuteMs);
		expect(values.map(({ LeaseID }) => server.isValid(LeaseID))).toEqual([true, true]);
	});

	it("is replaced immediately when Vault says that it is gone", async () => {
		const { values } = await server.follow(server.open(), leased);
		server.revoke(values[0]?.LeaseID);
		await server.clock.advanceAsync(40 * minuteMs + 1_000);
		expect(values.map(({ LeaseID }) => server.isValid(LeaseID))).toEqual([false, true]);
	});

	it("is renewed but never replaced with -once", async () => {
		const { values } = await server.follow(server.open({ once: true }), leased);
		await server.clock.advanceAsync(9.9 * hourMs);
		expect(values.map(({ LeaseID }) => server.isValid(LeaseID))).toEqual([true]);
		expect(warnings()).toEqual([expect.stringContaining("will not be replaced, because of -once")]);
	});

	it("outlasts a reload, which reads static secrets again", async () => {
		const vault = server.open();
		server.data.set("old/a", { v: 1 });
		for (const request of [leased, read("old/a")]) (await server.follow(vault, request)).stop();
		server.data.set("old/a", { v: 2 });
		expect(vault.reconfigure(server.settings())).toBe(true);
		expect((await server.follow(vault, leased)).values).toHaveLength(1);
		expect((await server.follow(vault, read("old/a"))).values).toMatchObject([{ Data: { v: 2 } }]);
		expect(server.count("db/creds")).toBe(1);
		expect(vault.reconfigure(server.settings({ vault: { token: "another" } }))).toBe(false);
	});

	it("is no longer renewed when nothing uses it", async () => {
		(await server.follow(server.open(), leased)).stop();
		await server.clock.advanceAsync(2 * hourMs);
		expect([server.count("sys/leases"), server.clock.pendingCount]).toEqual([0, 0]);
	});
});

describe("a Vault that fails", () => {
	it("is asked for the mount again after it was sealed, and the cause is logged once", async () => {
		server.override = () => [503, { errors: ["Vault is sealed"] }];
		for (const name of ["a", "b"]) server.data.set(`secret/data/${name}`, { data: { name } });
		const vault = server.open();
		const both = [await server.follow(vault, read("secret/a")), await server.follow(vault, read("secret/b"))];
		await server.clock.advanceAsync(10 * minuteMs);
		server.override = () => undefined;
		await server.clock.advanceAsync(minuteMs);
		expect(both.map(({ values }) => values[0]?.Data)).toEqual([{ data: { name: "a" } }, { data: { name: "b" } }]);
		expect(warnings()).toEqual([expect.stringContaining("Vault is sealed")]);
	});

	it("gets the path as written while it refuses to name the mount", async () => {
		server.override = (path) =>
			path.startsWith("sys/internal") ? [403, { errors: ["permission denied"] }] : undefined;
		server.data.set("secret/data/a", { data: {} });
		const { values } = await server.follow(server.open(), read("secret/a"));
		server.override = () => undefined;
		await server.clock.advanceAsync(1_000);
		expect([server.count("secret/a"), values.length]).toEqual([1, 1]);
	});

	it("is retried without a limit once the secret was read, whatever the attempts are", async () => {
		server.data.set("old/a", { v: 1 });
		const vault = server.open({ vault: { token: "root", retry: { attempts: 1 } } });
		const { values, failures } = await server.follow(vault, read("old/a"));
		server.override = () => "unreachable";
		await server.clock.advanceAsync(2 * hourMs);
		server.override = () => undefined;
		server.data.set("old/a", { v: 2 });
		await server.clock.advanceAsync(minuteMs);
		expect([values.map(({ Data }) => Data), failures, warnings().length]).toEqual([[{ v: 1 }, { v: 2 }], [], 1]);
	});

	it("makes only 404 an absent optional secret", async () => {
		const vault = server.open({ vault: { token: "root", retry: { enabled: false } } });
		server.override = (path) => (path === "old/closed" ? [403, { errors: ["permission denied"] }] : undefined);
		expect((await server.follow(vault, parseReadRequest("old/none", true))).values).toEqual([null]);
		const closed = await server.follow(vault, parseReadRequest("old/closed", true));
		expect(closed).toMatchObject({ values: [], failures: [expect.stringContaining("403 for GET old/closed")] });
	});

	it.each([["404 page not found"], [{ message: "no route matched" }], [{ errors: [{ code: 404 }] }]])(
		"does not take a proxy's 404 with the body %j for an absent secret",
		async (body) => {
			const vault = server.open({ vault: { token: "root", retry: { enabled: false } } });
			server.override = (path) => (path.includes("old/none") ? [404, body as object] : undefined);
			const { values, failures } = await server.follow(vault, parseReadRequest("old/none", true));
			expect([values, failures.length]).toEqual([[], 1]);
		},
	);
});

describe("the token", () => {
	it("of a login is renewed and replaced, with the service account's present file", async () => {
		const path = file("account", "first");
		const vault = server.open({ vault: { k8s_auth_role_name: "app", k8s_service_account_token_path: path } });
		const { values } = await server.follow(vault, leased);
		file("account", "second");
		await server.clock.advanceAsync(15 * hourMs);
		const logins = server.requests.filter((request) => request.path === "auth/kubernetes/login");
		expect(logins.map(({ body }) => body["jwt"])).toEqual(["first", "second"]);
		expect([server.isValid(values.at(-1)?.LeaseID), warnings()]).toEqual([true, []]);
	});

	const byCertificate = {
		vault: {},
		autoAuth: { method: { type: "cert", config: { client_cert: "app.crt" } }, sinks: [] },
	};

	it("of a certificate is renewed with that certificate after a reload", async () => {
		const vault = server.open(byCertificate);
		await vault.startTokenRenewal();
		expect(vault.reconfigure(server.settings(byCertificate))).toBe(true);
		await server.clock.advanceAsync(hourMs);
		expect([server.count("auth/token/renew-self"), ...server.certificates]).toEqual([1, "app.crt"]);
	});

	it("of a login stays if its policies lack a secret and the look-up of the token", async () => {
		server.override = (path) => (/^old|lookup-self/.test(path) ? [403, { errors: ["permission denied"] }] : undefined);
		await server.follow(server.open(byCertificate), read("old/a"));
		await server.clock.advanceAsync(5 * minuteMs);
		expect(server.count("auth/cert/login")).toBe(1);
	});

	it.each(["Vault", "OpenBao"])("of a login is replaced when %s has revoked it", async (product) => {
		if (product === "OpenBao") server.tokenErrors = ["permission denied"];
		server.data.set("old/a", { v: 1 });
		const path = file("secret-id", "the secret ID");
		const config = { role_id_file_path: file("role-id", "role"), secret_id_file_path: path };
		const vault = server.open({ vault: {}, autoAuth: { method: { type: "approle", config }, sinks: [] } });
		const { values } = await server.follow(vault, read("old/a"));
		server.revoke(server.requests.at(-1)?.token);
		await server.clock.advanceAsync(5 * minuteMs);
		const logins = server.requests.filter((request) => request.path === "auth/approle/login");
		expect(logins.map(({ body }) => body["secret_id"])).toEqual(["the secret ID", "the secret ID"]);
		expect([values.length, existsSync(path)]).toEqual([2, false]);
	});

	it("is awaited if its file is missing, which is logged once", async () => {
		const vault = server.open({ vault: { vault_agent_token_file: join(dir, "late") } });
		const { values } = await server.follow(vault, leased);
		await server.clock.advanceAsync(2 * minuteMs);
		expect([server.requests, warnings()]).toEqual([[], [expect.stringContaining("does not exist")]]);
		file("late", "agent\n");
		await server.clock.advanceAsync(1_000);
		expect(values).toHaveLength(1);
	});

	it("is read again after a refusal, and a failure of that is logged, also if the file is not watched", async () => {
		const path = file("vanishing", "one");
		const vault = server.open({ vault: { vault_agent_token_file: path }, once: true, keepsRunning: false });
		server.override = () => {
			rmSync(path, { force: true });
			return [403, { errors: ["permission denied"] }];
		};
		await server.follow(vault, leased);
		expect(warnings()).toContainEqual(expect.stringMatching(/vault.token-file: cannot read .* it does not exist/));
	});

	it("takes the leased secrets with it when it changes, but not the static ones", async () => {
		server.data.set("old/a", { v: 1 });
		const vault = server.open({ vault: { vault_agent_token_file: file("changing", "one") } });
		for (const request of [leased, read("old/a")]) await server.follow(vault, request);
		file("changing", '{"token":"two"}');
		await server.clock.advanceAsync(1_000);
		const reads = server.requests.filter(({ path }) => !path.startsWith("sys/"));
		expect(reads.map(({ path, token }) => `${path} ${token}`)).toEqual([
			"db/creds/app one",
			"old/a one",
			"db/creds/app two",
		]);
	});

	it("causes a warning in advance if nothing can replace it", async () => {
		server.override = (path) => (path === "auth/token/lookup-self" ? [200, { data: { ttl: 3_600 } }] : undefined);
		await server.open().startTokenRenewal();
		await server.clock.advanceAsync(50 * minuteMs);
		expect(warnings()).toEqual([expect.stringContaining("token expires in 12m")]);
	});
});

describe("a secret without a lease", () => {
	it.each([
		[false, 2],
		[true, 1],
	])("in KV version 1 is read again after default_lease_duration (compat: %s)", async (compat, reads) => {
		server.data.set("old/a", { v: 1 });
		const { values } = await server.follow(server.open({ compat }), read("old/a"));
		await server.clock.advanceAsync(5 * minuteMs);
		expect(values).toHaveLength(reads);
	});

	it.each([
		[{ rotation_period: 86_400, ttl: 999 }, 1_000],
		[{ secret_id: "s", secret_id_ttl: 1_000 }, 900],
		[{ other: 1 }, 270],
	])("with %j is read again after %i seconds", async (data, seconds) => {
		server.data.set("db/static", data);
		const { values } = await server.follow(server.open(), read("db/static"));
		await server.clock.advanceAsync(seconds * 1_000 - 1);
		expect(values).toHaveLength(1);
		await server.clock.advanceAsync(2);
		expect(values).toHaveLength(2);
	});

	it("is written to a KV engine once", async () => {
		const vault = server.open();
		const request: SecretRequest = { id: "write", kind: "write", path: "secret/a", data: { v: "1" } };
		await server.follow(vault, request);
		await server.clock.advanceAsync(24 * hourMs);
		vault.reconfigure(server.settings());
		await server.follow(vault, request);
		expect(server.requests.filter(({ path }) => path === "secret/data/a")).toMatchObject([
			{ body: { data: { v: "1" } } },
		]);
	});
});

describe("a certificate", () => {
	const ca = testCa("root");
	const request = (name: string, ...paths: string[]): SecretRequest => ({
		id: name,
		kind: "certificate",
		path: "pki/issue/web",
		data: { common_name: name, ip_sans: "127.0.0.1" },
		files: paths.map((path) => ({ path, needsKey: true, needsCa: false })),
	});
	beforeEach(() => {
		server.override = (path) => {
			if (path !== "pki/issue/web") return undefined;
			const { cert, key } = ca.issue(["new.test"]);
			return [200, { data: { certificate: cert, private_key: key, issuing_ca: ca.cert } }];
		};
	});

	it("is found with its key among those of other calls in several files", async () => {
		const [a, b] = [ca.issue(["a.test"]), ca.issue(["b.test"])];
		const paths = [file("certs", a.cert + b.cert), file("keys", b.key + a.key)];
		const vault = server.open();
		expect((await server.follow(vault, request("b.test", ...paths))).values).toMatchObject([
			{ Cert: b.cert, Key: b.key },
		]);
		expect((await server.follow(vault, request("a.test", ...paths))).values).toMatchObject([
			{ Cert: a.cert, Key: a.key },
		]);
		expect(server.count("pki/")).toBe(0);
		await server.clock.advanceAsync(45 * hourMs);
		expect(server.count("pki/")).toBeGreaterThan(0);
	});

	it("gets its key from a template that has not reached the call yet", async () => {
		const { cert, key } = ca.issue(["a.test"]);
		const files = [{ path: file("only-cert", cert), needsKey: false, needsCa: false }];
		const { values } = await server.follow(server.open(), {
			...request("a.test"),
			files,
			otherPaths: [file("late-key", key)],
		});
		expect(values).toMatchObject([{ Cert: cert, Key: key }]);
	});

	it.each([
		["another name", ca.issue(["b.test"])],
		["a name that is no longer wanted", ca.issue(["a.test", "b.test"])],
		["another key", { ...ca.issue(["a.test"]), key: ca.key }],
		["little time left", ca.issue(["a.test"], { agedDays: 1.9 })],
	])("is not reused with %s", async (_, { cert, key }) => {
		const { values } = await server.follow(server.open(), request("a.test", file("pair", cert + key)));
		await expect.poll(() => values).toMatchObject([{ CA: ca.cert }]);
		expect(server.count("pki/")).toBe(1);
	});
});
