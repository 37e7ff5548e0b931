import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { writeProfile } from "./profile.ts";

it("keeps the token of the previous cluster", async () => {
	const env = { XDG_CONFIG_HOME: mkdtempSync(join(tmpdir(), "disco-profile-")) };
	onTestFinished(() => rmSync(env.XDG_CONFIG_HOME, { recursive: true }));
	for (const token of ["first", "second", "second"]) await writeProfile(env, { address: "127.0.0.1:8500", token });

	const directory = join(env.XDG_CONFIG_HOME, "disco");
	const texts = readdirSync(directory).map((name) => readFileSync(join(directory, name), "utf8"));
	expect(texts.map((text) => JSON.parse(text).token)).toEqual(["second", "first"]);
});
