import { expect, test } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import type { RoutesConfig } from "../settings/settings.ts";
import { createConfigChecker } from "./file-check.ts";

const environment = { PATH: "/bin" };

/** Creates a checker whose program fails with each of these errors in turn, and then succeeds. */
function createChecker(kind: RoutesConfig["kind"], ...errors: Error[]) {
	const dir = scratchDir();
	const [runs, logged]: [object[], string[]] = [[], []];
	const config = { kind, program: "/bin/proxy" } as RoutesConfig;
	const log = { ...silentLogger, error: (text: string) => logged.push(text) };

	const check = createConfigChecker({ config, path: dir.path("check"), environment, log }, async (command, options) => {
		runs.push({ ...command, ...options, text: dir.read("check") });
		const error = errors.shift();
		if (error !== undefined) throw error;
	});
	return { check, dir, runs, logged };
}

test.each([
	["haproxy", ["-c", "-f"]],
	["nginx", ["-e", "stderr", "-q", "-t", "-c"]],
] as const)("%s checks each new text, in a file that only the owner can read", async (kind, flags) => {
	const { check, dir, runs, logged } = createChecker(kind);
	const run = { argv: ["/bin/proxy", ...flags, dir.path("check")], environment, timeoutMs: 60_000, capture: true };

	expect([await check("the first"), await check("second")]).toEqual([undefined, undefined]);
	expect(runs).toEqual(["the first", "second"].map((text) => ({ ...run, text })));
	expect([dir.isPrivate("check"), logged]).toEqual([true, []]);
});

test.each([
	["haproxy", "COMMAND_FAILED", "cannot parse 'password s3cret'", /^HAProxy rejects it/],
	["haproxy", "COMMAND_TIMEOUT", "s3cret", /^HAProxy rejects it/],
	["haproxy", "COMMAND_INTERRUPTED", "s3cret", /^HAProxy rejects it/],
	["haproxy", "COMMAND_UNKNOWN", "s3cret", /^HAProxy rejects it/],
	["haproxy", "COMMAND_FAILED", "unknown keyword 'http-reqest' before s3cret", /^HAProxy .*"http-reqest"$/],
	["nginx", "COMMAND_FAILED", 'unknown directive "proxy_pas" before s3cret', /^nginx .*"proxy_pas"$/],
	["haproxy", "COMMAND_FAILED", "unknown keyword 'ada:s3cret'", /^HAProxy rejects it/],
	["haproxy", "COMMAND_FAILED", `unknown keyword '${"s3cret".padEnd(41, "x")}'`, /^HAProxy rejects it/],
] as const)(
	"any failure of %s rejects the text, and only the log quotes it: %s, %s",
	async (kind, code, text, shown) => {
		const { check, logged } = createChecker(kind, new DiscoError(code, text));
		const reason = await check("text");

		expect(reason).toMatch(shown);
		expect(reason).not.toContain("s3cret");
		expect(logged).toEqual([expect.stringContaining(text)]);
	},
);

test("a repeated rejection is logged once, but still rejects the text", async () => {
	const errors = ["first", "first", "second"].map((text) => new DiscoError("COMMAND_FAILED", text));
	const { check, logged } = createChecker("haproxy", ...errors);

	for (const _ of errors) expect(await check("text")).toContain("rejects it");
	expect(logged).toEqual([expect.stringContaining("first"), expect.stringContaining("second")]);
});

test("an unexpected error is thrown, so that it counts neither as a rejection nor as a success", async () => {
	await expect(createChecker("haproxy", new TypeError("bug")).check("text")).rejects.toThrow(TypeError);
});

test("a text that cannot be written is not checked", async () => {
	const { check, dir, runs } = createChecker("haproxy");
	dir.write("check/obstacle", "");

	await expect(check("text")).rejects.toMatchObject({ code: "EISDIR", syscall: "open" });
	expect(runs).toEqual([]);
});
