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

function connect(abilities: object) {
	const directory = mkdtempSync(join(tmpdir(), "disco-hosts-"));
	writeFileSync(join(directory, "docker"), docker, { mode: 0o755 });

	const opened: { close(): unknown }[] = [];
	onTestFinished(() => {
		for (const each of opened) each.close();
		rmSync(directory, { recursive: true });
	});

	const identity = { node: "m1", id: "1", clusterIds: ["1"], nodes: ["m1"], ...abilities };
	const separateAgent = { identify: async () => identity, close() {} } as unknown as DeployAgent;
	const context = { clock: nodeClock, signal: new AbortController().signal } as Context;
	const env = { PATH: `${directory}:${process.env["PATH"]}` };
	return connectHosts([`unix://${directory}/docker.sock`], {
		project: "shop",
		composeOptions: [],
		env,
		context,
		separateAgent,
		opened,
	});
}

// The stand-in for `docker` is a shell script, which Windows cannot start.
it.skipIf(process.platform === "win32")("accepts a host of 0.9.0, and refuses one of 0.8.0", async () => {
	expect(await connect({ hasStatus: true, hasCoverage: true })).toMatchObject([{ node: "m1" }]);
	await expect(connect({ hasStatus: true })).rejects.toThrow("older than 0.9.0");
});
