import { METHODS } from "node:http";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { agent, closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

it("starts on a version of Node that does not know the method QUERY", async () => {
	const known = [...METHODS];
	METHODS.splice(0, METHODS.length, ...known.filter((method) => method !== "QUERY"));
	onTestFinished(() => void METHODS.splice(0, METHODS.length, ...known));

	const { base } = await agent();
	expect(await (await fetch(`${base}/v1/kv/a`, { method: "PUT", body: "1" })).text()).toBe("true");
});
