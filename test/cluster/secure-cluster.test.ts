import { once } from "node:events";
import { readFile, rm, stat, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { program } from "../agent/support.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { type Name, type SecureCluster, shrinkToOneServer, startSecureCluster } from "./secure-cluster.ts";

let cluster: SecureCluster;

const identityOf = async (name: Name) =>
	JSON.parse(await readFile(join(cluster.dir, name, "cluster", "identity.json"), "utf8"));

/** Connects to a server with an identity's certificate. Fails if the server rejects it. */
async function connectWith(identity: Awaited<ReturnType<typeof identityOf>>): Promise<TLSSocket> {
	const { certificate: cert, privateKey: key, authorities: ca } = identity;
	const plain = connect({ host: cluster.hosts.s1, port: 8300 });
	await once(plain, "connect");
	plain.write(Uint8Array.of(3));
	const socket = connectTls({ socket: plain, cert, key, ca, servername: "server.dc1.consul" });
	// Send a yamux ping. After the reply, the connection has no timeout.
	socket.write(Buffer.from("04000200010000000000000007", "hex"));
	await Promise.race([once(socket, "data"), once(socket, "close").then(() => Promise.reject(new Error("refused")))]);
	return socket;
}

describe("a cluster from disco cluster init and join", () => {
	beforeAll(async () => {
		cluster = await startSecureCluster();
	});
	afterAll(() => cluster?.client.close());

	it.each(["s1", "c1"] as const)("leaves tokens for the tools on %s, and serves the web UI there", async (name) => {
		const { hosts, dir, running } = cluster;
		const permissions = async (tool: string) => {
			const tokenFile = join(dir, name, "cluster", `${tool}.token`);
			expect((await stat(tokenFile)).mode & 0o777).toBe(0o600);
			const own = createClient({ address: `${hosts[name]}:8500`, tokenFile });
			const questions = ["service", "node", "key", "agent", "acl"].flatMap((Resource) =>
				(["read", "write"] as const).map((Access) => ({ Resource, Access, Segment: name })),
			);
			const responses = await eventually("the agent knows the token", () => own.acl.authorize(questions));
			own.close();
			return responses.filter(({ Allow }) => Allow).map(({ Resource, Access }) => `${Resource}:${Access}`);
		};

		expect(await permissions("registrator")).toEqual(["service:read", "service:write"]);
		expect(await permissions("template")).toEqual(["service:read", "node:read"]);
		const url = await eventually(
			"the address",
			() => /Web UI.*(http:\S+)/.exec(running.get(name)?.output() ?? "")?.[1],
		);

		expect(url).toBe(`http://${hosts[name]}:8500/ui/`);
		expect((await fetch(url)).status).toBe(200);
	});

	it("encrypts everything, and refuses programs without a token", async () => {
		const { hosts, dir, env, disco } = cluster;
		expect(await disco("kv", "put", "a", "1")).toContain("a");
		const stranger = await outcome(process.execPath, [program, "kv", "get", "a"], {
			env: { ...env(), HOME: "/nowhere" },
		});
		expect(stranger.exitCode).toBe(1);
		const anonymous = createClient({ address: `${hosts.c1}:8500` });
		expect((await anonymous.catalog.services()).value).toEqual({});
		anonymous.close();
		const plain = await outcome(process.execPath, [program, "keyring", "-list", "-token=x"], { env: env() });
		expect(plain.exitCode).toBe(1);
		expect((await stat(join(dir, "c1", "cluster", "identity.json"))).mode & 0o777).toBe(0o600);
	});

	it("lets another server manage the cluster, but only with access to its data directory", async () => {
		const { hosts, dir, client, env } = cluster;
		const home = join(dir, "operator");
		const there = { ...env(), HOME: home, CONSUL_HTTP_ADDR: `${hosts.s2}:8500` };
		const run = (...words: readonly string[]) => outcome(process.execPath, [program, ...words], { env: there });
		const login = (name: Name) => run("login", "-server", `-data-dir=${join(dir, name)}`);
		const tokenCount = async () => (await client.acl.tokens()).value.length;
		const countBefore = await tokenCount();

		expect((await login("s1")).stderr).toContain("the proof is not in this server's data directory");
		expect(await login("s2")).toMatchObject({ exitCode: 0 });
		expect(await run("acl", "token", "list")).toMatchObject({ exitCode: 0 });

		const path = join(home, ".config/disco/profile.json");
		await writeFile(path, JSON.stringify({ address: there.CONSUL_HTTP_ADDR, token: "copied" }));
		expect((await login("s2")).stderr).toContain("will not be overwritten");

		await rm(path);
		expect(await login("s2")).toMatchObject({ exitCode: 0 });
		expect(await tokenCount()).toBe(countBefore + 1);
	});

	it("shows no secret in the log or the process list", async () => {
		const { running } = cluster;
		const identity = await identityOf("s2");
		const output = [...running.values()].map((each) => each.output()).join("");
		// Other tests' commands expose their join tokens until Node has started, so check only our own processes.
		const pids = [...running.values()].map(({ child }) => child.pid).join();
		const titles = await succeed("ps", ["-ww", "-o", "args", "--pid", pids, "--ppid", pids]);
		const secrets = [identity.gossipKey, identity.tokens.agent, identity.authorityKey.sealKey];
		for (const secret of secrets) expect(output + titles).not.toContain(secret);
		expect(titles).not.toMatch(/disco-join-1-\w{60}/);
	});

	it("starts again with the same command, although its token is used", async () => {
		const { hosts, running, start } = cluster;
		const c1 = running.get("c1");
		await c1?.stop("SIGKILL");
		start("c1", "join", "disco-join-1-used");
		const own = createClient({ address: `${hosts.c1}:8500` });
		await eventually("c1 answers", async () => (await own.status.leader()) !== "");
		own.close();
	});

	it("removes an agent that still runs, and does not let it have the new gossip key", async () => {
		const { dir, client, running, disco, start, aliveNames, add } = cluster;
		// A busy agent may reply too late.
		const keyrings = () => eventually("the keys of all agents", () => client.operator.keyrings());
		const before = await keyrings();
		await add("s3", "server");

		const tokensOfC1 = async () =>
			(await client.acl.tokens()).value.filter(({ Description }) => Description.endsWith("node c1"));
		expect(await tokensOfC1()).toHaveLength(5);

		await client.kv.put("disco/routes/state/links/c1", "its balancer's certificate");
		await disco("cluster", "remove", "c1");
		expect((await client.kv.get("disco/routes/state/links/c1")).value).toBeUndefined();
		expect(await tokensOfC1()).toEqual([]);
		expect(await disco("cluster", "status")).toMatch(/^c1 +client +removed/m);

		const [after] = await keyrings();
		expect(Object.keys(after?.Keys ?? {})).toHaveLength(1);
		expect(after?.Keys).not.toEqual(before[0]?.Keys);

		const kept = JSON.parse(await readFile(join(dir, "c1", "serf", "local.keyring"), "utf8"));
		expect(kept).toEqual(Object.keys(before[0]?.Keys ?? {}));
		await running.get("c1")?.stop("SIGKILL");
		start("c1", "join", "disco-join-1-used");

		// It still has the old key, so no agent replies to it.
		await eventually("c1 cannot join", () => running.get("c1")?.output().includes("join failed"));
		expect(await aliveNames()).toEqual(expect.not.arrayContaining(["c1"]));
	});

	it("gives a rotated routes key to the members, and not to the removed agent or a snapshot", async () => {
		const { dir, disco } = cluster;
		const path = (name: Name) => join(dir, name, "cluster", "routes.key");
		const keyOf = async (name: Name) => (await readFile(path(name), "utf8")).trim();
		const previous = await keyOf("s1");

		await disco("cluster", "rotate", "routes", `-key-file=${path("s1")}`);
		const next = await keyOf("s1");
		expect(next).not.toBe(previous);
		for (const name of ["s2", "s3"] as const) {
			await eventually(`the key at ${name}`, async () => (await identityOf(name)).routesKey === next);
			expect(await keyOf(name)).toBe(next);
		}

		expect(await keyOf("c1")).toBe(previous);
		await disco("snapshot", "save", join(dir, "snapshot"));
		expect(gunzipSync(await readFile(join(dir, "snapshot"))).includes(next)).toBe(false);
	});

	it("replaces the CA after a theft, and closes the connections that were opened with its certificates", async () => {
		const { disco } = cluster;
		const previous = await identityOf("s2");
		const open = await connectWith(previous);
		const closed = once(open, "close");
		expect(await disco("cluster", "rotate", "ca", "-now")).toContain("The old one has been removed.");

		await closed;
		await expect(connectWith(previous)).rejects.toThrow();

		for (const name of ["s1", "s2"] as const)
			await eventually(`${name} trusts only the new authority`, async () => {
				const { authorities } = await identityOf(name);
				return authorities.length === 1 && !previous.authorities.includes(authorities[0]);
			});
		expect(await disco("kv", "put", "after", "1")).toContain("after");

		const status = JSON.parse(await disco("cluster", "status", "-format=json"));
		expect(status.Authority).toMatchObject({ Step: "none", Waiting: [] });
		expect(status.Agents).toContainEqual(expect.objectContaining({ Node: "s2", State: "alive" }));
	});

	// Replacing the gossip key waits until the others have noticed the failure.
	it("shrinks to one server with one command each, for a failed server and for the leader", () =>
		shrinkToOneServer(cluster, ["-keep-gossip-key"]));
});
