import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { connectDocker } from "./events.ts";

test("every call ends if Docker's connection ends in the middle of a response", async () => {
	const path = scratchDir().path("docker.sock");
	const server = createServer((_, response) => response.write("[{", () => response.destroy())).listen(path);
	onTestFinished(() => void server.close());
	await once(server, "listening");
	const docker = await connectDocker({ kind: "socket", path, text: path }, { logger: silentLogger, callMs: 100 });

	for (const call of [() => docker.ping(), () => docker.list({ ended: false }), () => docker.inspect("a")])
		await expect(call()).rejects.toMatchObject({ code: "DOCKER_UNREACHABLE", retryable: true });
});
