import { Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

const network = newNetwork();

const hosts = { s1: `${network}.1`, s2: `${network}.2`, c2: `${network}.3`, gone: `${network}.4` } as const;
type Name = keyof typeof hosts;

/** The management token of the first datacenter. */
let token = "";
let clients: Readonly<Record<Name, Client>>;
const machines = secureMachines<Name>(hosts, () => ({ CONSUL_HTTP_TOKEN: token }));
const { dir, env, start, stop, disco } = machines;

/** Creates a join token on an agent and starts a machine with it. */
async function add(name: Name, at: Name, ...kind: readonly string[]) {
	start(name, "join", await machines.joinToken(at, ...kind));
}

const valueAt = async (name: Name, key: string) =>
	Buffer.from((await clients[name].kv.get(key)).value?.Value ?? "", "base64").toString();

describe("a second datacenter from disco cluster token create datacenter", () => {
	beforeAll(async () => {
		start("s1", "init");
		({ token } = await eventually("the profile", machines.readProfile));
		const clientOf = (name: Name) => createClient({ address: `${hosts[name]}:8500`, token });
		clients = { s1: clientOf("s1"), s2: clientOf("s2"), c2: clientOf("c2"), gone: clientOf("gone") };
		await add("s2", "s1", "datacenter", "dc2");
		await eventually("dc2 accepts the token of dc1", async () => (await clients.s2.membership.agents()).length === 1);
	});
	afterAll(() => {
		for (const client of Object.values(clients ?? {})) client.close();
	});

	it("serves requests in both directions, with the same tokens", async () => {
		await eventually(
			"dc1 reaches dc2",
			async () => (await clients.s1.kv.put("a", "1", { datacenter: "dc2" })) === true,
		);
		expect(await valueAt("s2", "a")).toBe("1");

		await clients.s2.kv.put("b", "2", { datacenter: "dc1" });
		expect(await valueAt("s1", "b")).toBe("2");
		const stranger = await outcome(process.execPath, [program, "kv", "get", "-datacenter=dc2", "a"], {
			env: { ...env(), CONSUL_HTTP_TOKEN: "", HOME: "/nowhere" },
		});
		expect(stranger.exitCode).toBe(1);

		const resolver = new Resolver();
		resolver.setServers([`${hosts.s2}:8600`]);
		expect(await resolver.resolve4("consul.service.dc1.consul")).toEqual([hosts.s1]);
	});

	it("refuses a server that the first datacenter has removed", async () => {
		await add("gone", "s1", "server");
		const write = () => clients.gone.kv.put("gone", "1", { datacenter: "dc2", timeoutMs: 1_000 });
		await eventually("the new server reaches dc2", write);
		await disco("cluster", "remove", "-force", "-keep-gossip-key", "gone");
		await eventually("dc2 knows the removed server", () =>
			readFile(join(dir, "s2", "cluster", "removed-elsewhere.json")),
		);
		await clients.s2.kv.put("gone", "2");
		await expect(write()).rejects.toThrow();
		expect(await valueAt("s2", "gone")).toBe("2");
		await stop("gone");
	});

	it("works without the first datacenter, also for new agents", async () => {
		await stop("s1");
		await add("c2", "s2", "client");
		await eventually("c2 answers", () => clients.c2.kv.put("c", "3"));
		expect(await valueAt("s2", "c")).toBe("3");
	});
});
