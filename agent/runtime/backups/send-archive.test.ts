import { readFileSync, writeFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { decodeTar, encodeTar } from "../../../lib/formats/tar.ts";
import { scratchDir } from "../../../test/support/scratch.ts";
import { sendArchive } from "./send-archive.ts";

function prepare() {
	const dir = scratchDir({ identity: "keys", "archive/left-behind": "" });
	const snapshot = gzipSync(Buffer.concat([...encodeTar([{ name: "state.bin", pieces: [] }], 0)]));
	writeFileSync(dir.path("a.snap"), snapshot);

	const settings = {
		scratchDir: dir.path("archive"),
		identityFile: dir.path("identity"),
		profileFile: dir.path("profile"),
		environment: { PATH: process.env["PATH"] ?? "", DIR: dir.path() },
	};
	const send = (command: string, timeoutMs = 60_000) =>
		sendArchive({ path: dir.path("a.snap"), timeMs: 0 }, { ...settings, command, timeoutMs });
	return { dir, send };
}

it("gives the command a private archive, and removes it afterwards", async () => {
	const { dir, send } = prepare();
	dir.write("profile", "token");
	await send('cp -p "$DISCO_BACKUP_FILE" "$DIR"');

	const files = decodeTar(gunzipSync(readFileSync(dir.path("a.tar.gz"))));
	expect([...files.keys()]).toEqual(["identity.json", "profile.json", "state.bin"]);
	expect(dir.isPrivate(dir.path("a.tar.gz"))).toBe(true);
	expect(dir.list()).not.toContain("archive");
});

it.each([
	["false hunter2", 60_000, "COMMAND_FAILED"],
	["sleep 60 # hunter2", 100, "COMMAND_TIMEOUT"],
])("the failure of %j does not quote it, and leaves no archive", async (command, timeoutMs, code) => {
	const { dir, send } = prepare();
	await expect(send(command, timeoutMs)).rejects.toMatchObject({
		code,
		message: expect.not.stringContaining("hunter2"),
	});
	expect(dir.list()).not.toContain("archive");
});
