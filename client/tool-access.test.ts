import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterAll, beforeEach, expect, it } from "vitest";
import { withToolAccess } from "./tool-access.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-tool-access-"));
const [profilePath, tokenFile] = [join(dir, "disco", "profile.json"), join(dir, "token")];
const profile = { address: "127.0.0.1:8500", token: "secret" };
const env = { XDG_CONFIG_HOME: dir };
mkdirSync(join(dir, "disco"));
writeFileSync(tokenFile, "own");
beforeEach(() => writeFileSync(profilePath, JSON.stringify(profile)));
afterAll(() => rmSync(dir, { recursive: true }));

it("uses the profile for its own address in any spelling", () => {
	expect(withToolAccess({}, env)).toEqual(profile);
	for (const address of ["http://127.0.0.1:8500", "localhost:8500", "127.0.0.1"]) {
		expect(withToolAccess({ address }, env)).toEqual(profile);
	}
});

it.each([
	{ address: "127.0.0.1:8501" },
	{ address: "127.0.0.2:8500" },
	{ address: "localhost.example.com:8500" },
	{ address: "127.0.0.1:8500/other" },
	{ token: "" },
	{ tokenFile: "mine" },
])("does not add the profile to %j", (options) => {
	expect(withToolAccess(options, env)).toEqual(options);
});

it("uses the first local token file that exists, only on this machine, and never the profile instead", () => {
	const missing = join(dir, "missing");
	const local = { ...env, DISCO_LOCAL_TOKEN_FILE: [missing, tokenFile].join(delimiter) };
	expect(withToolAccess({}, local)).toEqual({ tokenFile });
	expect(withToolAccess({ token: "mine" }, local)).toEqual({ token: "mine" });
	expect(withToolAccess({ address: "10.0.0.1" }, local)).toEqual({ address: "10.0.0.1" });
	expect(withToolAccess({}, { ...env, DISCO_LOCAL_TOKEN_FILE: missing })).toEqual({});
});

it("reads a profile that an editor has saved, and does not quote a damaged one", () => {
	writeFileSync(profilePath, `\ufeff${JSON.stringify(profile)}\r\n`, "utf16le");
	expect(withToolAccess({}, env)).toEqual(profile);
	writeFileSync(profilePath, '{"token": secret}');
	expect(() => withToolAccess({}, env)).toThrow(/^(?!.*secret).*profile\.json: expected a JSON object/);
});
