import { afterEach, expect, test } from "vitest";
import { agent, closeAgents, put } from "../../testing/test-agent.ts";

afterEach(closeAgents);

test.each([
	["DELETE", "kv/", 400],
	["DELETE", "kv/a?recurse&cas=1", 400],
	["DELETE", "kv/a?cas=x", 500],
	["DELETE", "kv/a?cas=999", 200],
	["PUT", "kv/", 400],
	["PUT", "kv/a?cas=", 500],
	["PUT", "kv/a?cas=999", 200],
	["PUT", "kv/a?cas=1&acquire=s", 400],
	["PUT", "kv/a?acquire=", 500],
	["PUT", "kv/a?flags=18446744073709551616", 500],
	["PUT", "kv/a?note=%1B", 400],
	["PUT", `kv/a?author=${"x".repeat(101)}`, 400],
	["PUT", "kv/?key=a%1B", 400],
	["PUT", "disco/kv-copy/a?to=&move", 400],
])("%s /v1/%s changes nothing", async (method, path, status) => {
	const { base } = await agent();
	await put(`${base}/v1/kv/a`, "old");
	const readAll = async () => (await fetch(`${base}/v1/kv/?recurse`)).text();
	const before = await readAll();

	expect((await fetch(`${base}/v1/${path}`, { method, body: "new" })).status).toBe(status);
	expect(await readAll()).toBe(before);
});
