import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readMetrics, serveMetricsOnSocket } from "../protocol/telemetry/socket.ts";
import { scratchDir } from "../test/support/scratch.ts";
import { createSocketsDir, edgeMonitoring } from "./monitoring.ts";

it.each([
	["DISCO_NOTIFY", "ntfy.sh/topic"],
	...["true", "*.example.com", "tcp://:80", "example.com/disco", 'a.test"]', "a.test,b.test"].map((text) => [
		"DISCO_UI",
		text,
	]),
	...["all", "10.0.0.0/33", "10.0.0.1,".repeat(60)].map((text) => ["DISCO_UI_ALLOW", text]),
	...["true", "1", "127.0.0.1", ":99999", "8500", "0.0.0.0:443"].map((text) => ["DISCO_METRICS", text]),
])("refuses a wrong %s (%#)", (name = "", text = "") => {
	expect(() => edgeMonitoring({ [name]: text })).toThrow(name);
});

it("gives the URLs only to the agent, and treats empty variables as missing", () => {
	const empty = { DISCO_UI: "", DISCO_UI_ALLOW: " ", DISCO_METRICS: "" };
	const agentEnv = { DISCO_NOTIFY: "https://a.test/x" };
	expect(edgeMonitoring({ ...empty, ...agentEnv })).toEqual({
		env: empty,
		agentEnv,
		agentArgs: [],
		tools: expect.any(Function),
	});
});

it("lets only the agent's group add metrics sockets, and not replace those of others", () => {
	const path = scratchDir().path("metrics");
	createSocketsDir(path, userInfo().gid);
	expect((statSync(path).mode & 0o7777).toString(8)).toBe("1770");
});

it("reads a program's metrics until it stops", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-metrics-"));
	const path = join(dir, "a.sock");
	const families = [
		{ name: "a", type: "gauge", help: "", points: [{ labels: { a: "ü" }, value: Number.NaN }] },
	] as const;
	const stop = await serveMetricsOnSocket(path, () => families, console);
	expect(await readMetrics(path)).toEqual(families);
	stop();
	await expect(readMetrics(path)).rejects.toThrow("ENOENT");
	rmSync(dir, { recursive: true });
});
