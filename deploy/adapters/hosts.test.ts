import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { nodeClock } from "../../lib/node/index.ts";
import type { Context } from "../context.ts";
import type { DeployAgent } from "./agent.ts";
import { connectHosts } from "./hosts.ts";

/** Stands in for `docker system dial-stdio` with an engine that has no containers. */
const docker = "#!/bin/sh\nread -r _\nprintf 'HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\n[]'\ncat >/dev/null\n";

function connect(abilities: object, hostCount = 1, warnings: string[] = []) {
	const directory = mkdtempSync(join(tmpdir(), "disco-hosts-"));
	writeFileSync(join(directory, "docker"), docker, { mode: 0o755 });

	const opened: { close(): unknown }[] = [];
	onTestFinished(() => {
		for (const each of opened) each.close();
		rmSync(directory, { recursive: true });
	});

	const identity = { node: "m1", id: "1", clusterIds: ["1"], nodes: ["m1"], ...abilities };
	const separateAgent = { identify: async () => identity, close() {} } as unknown as DeployAgent;
	const output = { warn: (text: string) => warnings.push(text) };
	const context = { clock: nodeClock, signal: new AbortController().signal, output } as unknown as Context;
	const env = { PATH: `${directory}:${process.env["PATH"]}` };
	return connectHosts(
		Array.from({ length: hostCount }, () => ({ address: `unix://${directory}/docker.sock`, skipped: [] })),
		{
			project: "shop",
			composeOptions: [],
			env,
			context,
			separateAgent,
			opened,
		},
	);
}

// The stand-in for `docker` is a shell script, which Windows cannot start.
const withShell = it.skipIf(process.platform === "win32");

withShell("accepts a host of 0.9.0, and refuses one of 0.8.0", async () => {
	expect(await connect({ hasCoverage: true })).toMatchObject([{ node: "m1" }]);
	await expect(connect({})).rejects.toThrow("older than 0.9.0");
});

withShell("warns that a host of 0.10.0 cannot follow the files", async () => {
	const warnings: string[] = [];
	await connect({ hasCoverage: true, seesFiles: true }, 1, warnings);
	await connect({ hasCoverage: true }, 1, warnings);
	expect(warnings).toEqual([expect.stringContaining("does not wait for the files")]);
});

withShell("refuses a host of another cluster, and the same host twice", async () => {
	const current = { hasCoverage: true };
	await expect(connect({ ...current, clusterIds: ["2"] })).rejects.toThrow("different clusters");
	await expect(connect(current, 2)).rejects.toThrow("the same machine");
});
