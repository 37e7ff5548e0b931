import { expect, it } from "vitest";
import { isHttpStatus } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { ClusterAgent } from "./cluster.ts";

const network = newNetwork();
const dir = temporaryDir();

/** Starts the server with a heap limit and additional settings. */
function startServer(heapMebibytes: number, ...settings: readonly string[]): ClusterAgent {
	const args = ["-server", "-bootstrap", `-data-dir=${dir}`, ...settings.flatMap((each) => ["-hcl", each])];
	const env = { NODE_OPTIONS: `--max-old-space-size=${heapMebibytes}` };
	const server = new ClusterAgent("s1", `${network}.1`, args, { env, dir });
	server.start();
	return server;
}

/** Writes 400 KB of key names, which are stored on the heap. */
async function writeNames({ client }: ClusterAgent, prefix: string): Promise<void> {
	const keys = Array.from({ length: 100 }, (_, at) => ({ key: `${prefix}/${at}/${"n".repeat(4_000)}`, value: "" }));
	await client.call({ method: "PUT", path: "/v1/disco/kv-import/", body: JSON.stringify(keys) });
}

async function fill(server: ClusterAgent, prefix: string): Promise<unknown> {
	for (let at = 0; at < 200; at++) {
		const error = await writeNames(server, `${prefix}/${at}`).catch((thrown: unknown) => thrown);
		if (error !== undefined) return error;
	}
	return undefined;
}

it("refuses writes above the quota, and names the setting if stored data does not fit", {
	timeout: 400_000,
}, async () => {
	const small = startServer(64);
	await eventually("the first write", () => small.client.kv.put("first", "1"));
	// The names of deleted keys must not pile up in the history and the tombstones.
	for (let round = 0; round < 5; round++) {
		await small.client.call({ method: "DELETE", path: "/v1/kv/k", query: { recurse: true } });
		expect(await fill(small, `k${round}`)).toSatisfy((error) => isHttpStatus(error, 507));
	}
	const agent = new ClusterAgent("c1", `${network}.2`, [`-data-dir=${dir}/client`, `-retry-join=${small.host}`]);
	agent.start();
	await eventually("the finding at a client agent", async () => {
		const { exitCode, stdout } = await outcome(process.execPath, [program, "status", `-http-addr=${agent.host}:8500`]);
		return exitCode === 2 && stdout.includes("STATE_FULL");
	});
	await expect(agent.client.kv.put("large", "x".repeat(500_000))).rejects.toSatisfy((error) =>
		isHttpStatus(error, 507),
	);
	expect(await agent.client.kv.put("first", "2")).toBe(true);
	await small.end("SIGKILL");

	const large = startServer(512, "limits { state_max_bytes = 70000000 }");
	await eventually("the start with more memory", () => large.client.kv.put("first", "3"));
	expect(await fill(large, "more")).toSatisfy((error) => isHttpStatus(error, 507));
	await large.end("SIGTERM");
	const tooSmall = startServer(64);
	await expect.poll(() => tooSmall.output()).toContain("NODE_OPTIONS=--max-old-space-size=");
	expect(await tooSmall.end("SIGKILL")).toSatisfy((end) => end === 1 || end === "SIGKILL");

	// The state is above this server's quota.
	const enough = startServer(160);
	expect((await eventually("the data", () => enough.client.kv.raw("first"))).value?.toString()).toBe("3");
	await expect(enough.client.kv.put("new", "")).rejects.toSatisfy((error) => isHttpStatus(error, 507));
});
