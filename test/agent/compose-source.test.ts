// biome-ignore-all lint/suspicious/noTemplateCurlyInString: it is the syntax of Compose
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { newHost } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { background, eventually } from "../support/programs.ts";

// Only the built registrator reads Compose files in a thread.
const host = newHost();

it("the built registrator follows the files of a Compose project, and keeps its services while one is broken", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-compose-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));

	const write = (name: string, text: string) => {
		writeFileSync(join(dir, "new"), text);
		renameSync(join(dir, "new"), join(dir, name));
	};

	const service = "services:\n  api:\n    image: api\n    ports: ['${PORT:-8001}:80']\n";
	write("compose.yaml", service);
	const agent = await startDevAgent(discoWords, host);
	onTestFinished(() => agent.stop());

	const words = ["-ip", host, "-source", `compose=${join(dir, "compose.yaml")}`, `consul://${host}:8500`];
	const registrator = background(process.execPath, ["dist/disco-registrator.js", ...words]);
	onTestFinished(async () => void (await registrator.stop()));

	const ports = async () => (await agent.client.catalog.service("api")).value.map(({ ServicePort }) => ServicePort);
	const hasPort = (port: number) => eventually(`port ${port}`, async () => (await ports()).join() === String(port));
	await hasPort(8001);

	// This file did not exist when the project was parsed.
	write(".env", "PORT=8002\n");
	await hasPort(8002);
	write("compose.yaml", "services:\n\tapi: {}\n");
	await eventually("the error", () => registrator.output().includes("compose.yaml, line 2: tabs are not allowed"));
	expect(await ports()).toEqual([8002]);

	write("compose.yaml", service.replace("${PORT:-8001}", "8003"));
	await hasPort(8003);
});
