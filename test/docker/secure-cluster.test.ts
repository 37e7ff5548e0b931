import { afterAll, expect, it } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";

// Tests the commands in docs/reference/security.md that start a secure cluster in containers.

const names = ["secure-1", "secure-2"] as const;
type Name = (typeof names)[number];

const run = (name: Name, words: readonly string[]) =>
	succeed("docker", ["run", "-d", "--name", name, "-v", `${name}:/data`, "disco", ...words]);
const disco = (name: Name, ...words: readonly string[]) => succeed("docker", ["exec", name, "disco", ...words]);

afterAll(async () => {
	await outcome("docker", ["rm", "-f", ...names]);
	await outcome("docker", ["volume", "rm", ...names]);
});

it("a secure cluster survives restarts and new containers, and its commands need no settings", async () => {
	const [first, second] = names;
	const areTwo = () =>
		eventually("two agents", async () => (await disco(first, "members")).match(/ alive /g)?.length === 2, 60_000);
	const init = ["cluster", "init"];
	await run(first, init);
	const line = await eventually("a join token", () => disco(first, "cluster", "token", "create", "client"));
	await run(second, line.trim().split(" ").slice(1));
	await areTwo();
	await disco(first, "kv", "put", "kept", "yes");

	await succeed("docker", ["restart", second]);
	await succeed("docker", ["rm", "-f", first]);
	await run(first, init);
	expect(await eventually("the key", () => disco(first, "kv", "get", "kept"))).toBe("yes\n");
	await areTwo();
});
