import { afterAll, beforeAll, expect } from "vitest";
import { launchAgent } from "../support/agent-process.ts";
import { type Background, background, succeed } from "../support/programs.ts";

/** Runs an agent and a registrator on Docker's bridge for a group of tests. The returned function has the address. */
export function useBridgeAgent(): () => string {
	const running: Background[] = [];
	let bridge = "";

	beforeAll(async () => {
		const interfaces = await succeed("ip", ["-4", "-o", "addr", "show", "docker0"]);
		bridge = /inet ([\d.]+)/.exec(interfaces)?.[1] ?? "";
		expect(bridge).not.toBe("");

		const agent = launchAgent(["-dev", "-log-level=warn", `-client=${bridge}`, "-dns-port=53"]);
		await agent.ready("the agent", async () => (await fetch(`http://${bridge}:8500/v1/catalog/services`)).ok);
		running.push(
			agent,
			background(process.execPath, ["dist/disco-registrator.js", "-internal", `consul://${bridge}:8500`]),
		);
	});
	afterAll(async () => {
		await Promise.all(running.map((one) => one.stop("SIGKILL")));
	});

	return () => bridge;
}
