import { expect, it, onTestFinished, vi } from "vitest";
import type { Client } from "../../client/index.ts";
import { scratchDir } from "../../test/support/scratch.ts";
import { prepareProfileCaUpdate, writeProfile } from "./profile.ts";

const address = "127.0.0.1:8500";

function home(profile?: object) {
	const dir = scratchDir(profile && { "disco/profile.json": JSON.stringify(profile) });
	const files = () => dir.list("disco").map((name) => `disco/${name}`);
	const profiles = () => files().map((file) => JSON.parse(dir.read(file)));
	return { dir, env: { XDG_CONFIG_HOME: dir.path() }, files, profiles };
}

it("keeps the token of the previous cluster, and lets only the owner read both", async () => {
	const { dir, env, files, profiles } = home();
	for (const token of ["first", "second", "second"])
		expect(await writeProfile(env, { address, token })).toBe(dir.path("disco/profile.json"));

	expect(profiles().map(({ token }) => token)).toEqual(["second", "first"]);
	expect(["disco", ...files()].map(dir.isPrivate)).toEqual([true, true, true]);
});

it("a backup does not replace an earlier one", async () => {
	const { env, profiles } = home({ address, token: "first" });
	const now = vi.spyOn(Date, "now").mockReturnValue(1);
	onTestFinished(() => now.mockRestore());

	await writeProfile(env, { address, token: "second" });
	now.mockReturnValue(2);
	await writeProfile(env, { address, token: "third" });

	expect(profiles().map(({ token }) => token)).toEqual(["third", "first", "second"]);
});

it("a login leaves no copy of the previous token", async () => {
	const { env, profiles } = home({ address, token: "first" });
	await writeProfile(env, { address, token: "second", login: "server:m1" });
	expect(profiles()).toEqual([{ address, token: "second", login: "server:m1" }]);
});

it("fails without showing the token if the profile cannot be written", async () => {
	const env = { XDG_CONFIG_HOME: scratchDir({ disco: "not a directory" }).path() };
	await expect(writeProfile(env, { address, token: "hunter2" })).rejects.toMatchObject({
		code: "PROFILE_UNWRITABLE",
		message: expect.not.stringContaining("hunter2"),
	});
});

async function rotateCa(env: Record<string, string>) {
	const certificates = [["old"], ["old", "new"]];
	const roots = async () => ({ value: { Roots: certificates.shift()?.map((RootCert) => ({ RootCert })) } });
	const update = await prepareProfileCaUpdate({ authority: { roots } } as unknown as Client, env);
	await update();
}

it.each([
	["this cluster", ["older", "old"], ["old", "new"]],
	["another cluster", ["other"], ["other"]],
	["a cluster without TLS", undefined, undefined],
])("after a new CA, a profile of %s with %j trusts %j", async (_, authorities, expected) => {
	const { env, profiles } = home({ address, token: "first", authorities });
	await rotateCa(env);
	expect(profiles()).toEqual([{ address, token: "first", authorities: expected }]);
});

it("a new CA creates no profile", async () => {
	const { dir, env } = home();
	await rotateCa(env);
	expect(dir.list()).toEqual([]);
});
