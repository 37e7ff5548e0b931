import { mkdtempSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { errorCode } from "../../lib/errors.ts";
import { processIo } from "../process-io.ts";
import { withClient } from "./client-flags.ts";

/** Starts a write, and opens the agent's socket once an attempt without a wait has failed. */
async function writeBeforeStart(env: Readonly<Record<string, string>>) {
	const path = join(mkdtempSync(join(tmpdir(), "disco-")), "agent.sock");
	const io = { ...processIo, env, startWaitMs: 60_000 };
	const write = (overrides = {}) =>
		withClient({ "http-addr": `unix://${path}` }, io, ({ kv }) => kv.put("a", "b"), overrides).then(
			() => "written",
			errorCode,
		);

	const result = write();
	expect(await write({ startWaitMs: 0 })).toBe("AGENT_UNREACHABLE");

	const agent = createServer((_, response) => response.end("true")).listen(path);
	onTestFinished(() => void agent.close());
	return result;
}

it("waits for an agent that is still starting, except in compatibility mode", async () => {
	expect(await writeBeforeStart({})).toBe("written");
	expect(await writeBeforeStart({ DISCO_COMPAT: "1" })).toBe("AGENT_UNREACHABLE");
});
