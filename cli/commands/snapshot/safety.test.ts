import { createReadStream } from "node:fs";
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { writeBackupArchive } from "../../../agent/runtime/index.ts";
import { decodeTar } from "../../../lib/formats/tar.ts";
import { openTerminal, refusal, success } from "../../testing/terminal.ts";
import { readSnapshot } from "./read-snapshot.ts";
import { packWithoutSecrets } from "./restore.ts";

it("a damaged download does not replace the previous backup", async () => {
	const { disco, home } = await openTerminal({ "GET /v1/snapshot": "damaged" });
	home.write("backup", "previous");

	expect((await disco("snapshot save ~/backup")).code).toBe(1);
	expect([home.list(), home.read("backup")]).toEqual([["backup"], "previous"]);
});

it.each([
	["-dry-run ~/backup", success],
	["~/damaged", refusal("damaged")],
])("snapshot restore %s sends nothing", async (words, result) => {
	const { disco, home, writes } = await openTerminal();
	home.write("damaged", "x");
	await disco("snapshot save ~/backup");

	expect(await disco(`snapshot restore ${words}`)).toEqual(result);
	expect(writes).toEqual([]);
});

it("a restore can be undone", async () => {
	const { disco, home } = await openTerminal();
	await disco("snapshot save ~/old");
	await disco("kv put key newer");

	await disco("snapshot restore ~/old");
	expect((await disco("kv get key")).code).toBe(1);
	await disco(`snapshot restore ~/${home.list()[0]}`);
	expect((await disco("kv get key")).output).toBe("newer\n");
});

it("restores a backup archive without sending its secrets to the agent", async () => {
	const { disco, home } = await openTerminal();
	await disco("kv put a before");
	await disco("snapshot save ~/a.snap");
	const secrets = { "identity.json": "keys", "profile.json": "token" };
	await writeBackupArchive(home.path("a.tar.gz"), secrets, createReadStream(home.path("a.snap")), 0);

	await disco("kv put a after");
	expect(await disco("snapshot restore ~/a.tar.gz")).toEqual(success);
	expect((await disco("kv get a")).output).toBe("before\n");

	const sent = await packWithoutSecrets((await readSnapshot(home.path("a.tar.gz"))).files);
	expect([...decodeTar(gunzipSync(sent)).keys()]).toEqual(["meta.json", "state.bin", "SHA256SUMS"]);
});
