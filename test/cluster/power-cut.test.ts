import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { program } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { secureMachines } from "./secure-machines.ts";

const names = ["s1", "s2", "s3"] as const;

describe("after all three servers have lost power", () => {
	const network = newNetwork();
	const hosts = { s1: `${network}.1`, s2: `${network}.2`, s3: `${network}.3` };
	// The profile applies only to the address at which it was saved, and the second test changes that address.
	let token = "";
	const machines = secureMachines<(typeof names)[number]>(hosts, () => ({ CONSUL_HTTP_TOKEN: token }));
	const { dir, env, disco, start, stop, joinToken, readProfile } = machines;

	const status = (...options: readonly string[]) =>
		outcome(process.execPath, [program, "status", ...options], { env: env() });
	const hasThreeVoters = async () => (await disco("operator", "raft", "list-peers")).match(/ true /g)?.length === 3;
	let revokedSecret = "";

	it("a server that returns alone knows its tokens, and does not present its state as current", async () => {
		start("s1", "init");
		token = (await eventually("the profile", readProfile)).token;
		for (const name of ["s2", "s3"] as const) start(name, "join", await joinToken("s1", "server"));
		await eventually("three voters", hasThreeVoters, 60_000);

		const revoked = JSON.parse(await disco("acl", "token", "create", "-policy-name=global-management", "-format=json"));
		revokedSecret = revoked.SecretID;
		await disco("acl", "token", "delete", `-accessor-id=${revoked.AccessorID}`);
		await disco("kv", "put", "color", "blue");

		const index = Number(/ModifyIndex\s+(\d+)/.exec(await disco("kv", "get", "-detailed", "color"))?.[1]);
		const storedIndex = async () => JSON.parse(await succeed("head", ["-n1", join(dir, "s1/raft/commit")])).index;
		await eventually("the stored commit index", async () => (await storedIndex()) >= index);

		await stop(...names);
		start("s1", "init");
		await eventually("NO_LEADER", async () => (await status()).stdout.includes("NO_LEADER"));
		expect(await disco("members")).toContain(`${hosts.s1}:8301`);

		// Balancers read in the default mode, and disco-template and disco-env accept a state that is two seconds old.
		const readColor = async (query: string) => {
			const url = `http://${hosts.s1}:8500/v1/kv/color?raw${query}`;
			return (await fetch(url, { headers: { "X-Consul-Token": token } })).text();
		};
		const colors = await Promise.all(["&stale", "&max_stale=1h", "&max_stale=100ms", ""].map(readColor));
		expect(colors).toEqual(["blue", "blue", "No cluster leader", "No cluster leader"]);

		const { stdout } = await status(`-token=${revokedSecret}`);
		expect(stdout.replaceAll(/\s+/g, " ")).toMatch(/403 .*the token cannot be checked/);
		expect(stdout).not.toContain("deleted");
	}, 180_000);

	it("disco join reunites servers whose addresses have all changed", async () => {
		await stop("s1");
		Object.assign(hosts, { s1: `${network}.11`, s2: `${network}.12`, s3: `${network}.13` });
		for (const name of names) start(name, name === "s1" ? "init" : "join");

		await eventually("both have joined", async () => (await disco("join", hosts.s2, hosts.s3)).includes("2 nodes"));
		await eventually("a healthy cluster", async () => (await status()).exitCode === 0, 120_000);
		expect(await disco("kv", "get", "color")).toBe("blue\n");
		expect((await status(`-token=${revokedSecret}`)).stdout).toContain("deleted");
	}, 180_000);
});
