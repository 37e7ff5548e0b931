import { symlinkSync } from "node:fs";
import { expect, it } from "vitest";
import { scratchDir } from "../../../test/support/scratch.ts";
import { certificateMode, keyMode, requireAbsent, writeNewFile } from "./files.ts";

const failure = (code: string) => expect.objectContaining({ code, message: expect.stringContaining("key.pem") });

it("refuses to begin if any of the files exists", () => {
	const dir = scratchDir({ "key.pem": "old" });
	expect(() => requireAbsent(dir.path("cert.pem"), dir.path("key.pem"))).toThrow(failure("FILE_EXISTS"));
	expect(() => requireAbsent(dir.path("cert.pem"))).not.toThrow();
});

it("writes a key that only its owner can read", () => {
	const dir = scratchDir();
	writeNewFile(dir.path("key.pem"), "new", keyMode);
	expect([dir.read("key.pem"), dir.isPrivate("key.pem")]).toEqual(["new", true]);
});

it("lets others read a certificate, but not change it", () => {
	expect(certificateMode & 0o077).toBe(0o044);
});

it.each(["key.pem", "link-to-key.pem", "missing/key.pem"])("does not overwrite or write %s", (name) => {
	const dir = scratchDir({ "key.pem": "old" });
	symlinkSync(dir.path("elsewhere"), dir.path("link-to-key.pem"));

	expect(() => writeNewFile(dir.path(name), "new", keyMode)).toThrow(failure("FILE_UNWRITABLE"));
	expect([dir.list(), dir.read("key.pem")]).toEqual([["key.pem", "link-to-key.pem"], "old"]);
});
