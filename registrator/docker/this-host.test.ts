import { hostname } from "node:os";
import { expect, test } from "vitest";
import { detectThisHost } from "./this-host.ts";

const scutil = async (program: string, words: readonly string[]) => `${[program, ...words].join("-")}`;

test("a Mac has a name that does not depend on its network, and publishes ports for itself", async () => {
	const mac = { address: "127.0.0.1", inVirtualMachine: true };
	expect(await detectThisHost(false, "darwin", scutil)).toEqual({ ...mac, name: "scutil---get-LocalHostName.local" });
	const failing = () => Promise.reject(new Error("no scutil"));
	expect(await detectThisHost(false, "darwin", failing)).toEqual({ ...mac, name: hostname() });
});

test.each([
	[false, "linux"],
	[true, "darwin"],
] as const)("compat %j on %s: the host's name and its address", async (compat, platform) => {
	expect(await detectThisHost(compat, platform, scutil)).toMatchObject({ name: hostname(), inVirtualMachine: false });
});
