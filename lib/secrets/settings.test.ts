import { expect, it } from "vitest";
import { withoutPause } from "../async/steps.ts";
import { decodeObject, readConfig } from "../hcl/index.ts";
import { parseFlags } from "../options/flags.ts";
import { autoAuthBlock } from "./blocks.ts";
import { parseExactJson, stringifyExactJson } from "./exact-json.ts";
import { vaultFlags, vaultFlagsToLayer } from "./flags.ts";
import { enginePath, Mounts } from "./mounts.ts";
import { Redactor, redactMembers } from "./redactor.ts";
import { SimulatedVault } from "./testing/simulated-vault.ts";

const autoAuth = (text: string) =>
	decodeObject(withoutPause(readConfig(text, "c.hcl")), { auto_auth: autoAuthBlock }).auto_auth;

it("turns options into the block that means the same", () => {
	const args = ["-vault-addr=a", "-vault-retry=false", "-vault-ssl-ca-cert=c", "-vault-agent-token-file=f"];
	expect(vaultFlagsToLayer(parseFlags(args, vaultFlags).values)).toEqual({
		address: "a",
		retry: { enabled: false },
		ssl: { ca_cert: "c" },
		vault_agent_token_file: "f",
	});
});

it("uses OpenBao's variables where Vault's are not set", () => {
	const variables = { BAO_ADDR: "bao:8200", BAO_TOKEN: "b", VAULT_TOKEN: "v" };
	expect(new SimulatedVault().settings({ vault: {} }, variables)).toMatchObject({
		connection: { address: "https://bao:8200", tls: { verify: true } },
		source: { text: "v" },
	});
});

it.each([
	'auto_auth { method "jwt" { config = { path = "p" } } }',
	'auto_auth { method { type = "jwt"\n config { path = "p" } } }',
	'{"auto_auth": {"method": [{"type": "jwt", "config": {"path": "p"}}]}}',
])("reads %s", (text) => {
	expect(autoAuth(text)).toEqual({ method: { type: "jwt", config: { path: "p" } }, sinks: [] });
});

it("names what an auto_auth block lacks", () => {
	expect(() => autoAuth('auto_auth { method "aws" { } }')).toThrow("one of the methods approle, kubernetes");
	expect(() => autoAuth('auto_auth { method "approle" { } }')).toThrow("config.role_id_file_path");
});

it.each([
	["team/kv/", "team/kv/db", "team/kv/data/db"],
	["admin/kv/", "kv/db", "kv/data/db"],
	["kv/", "admin/kv/db", "admin/kv/data/db"],
	["kv/", "kv/database", "kv/data/database"],
	["kv/", "kv/subkeys/db", "kv/subkeys/db"],
])("with the mount %s, reads %s at %s", async (mount, path, expected) => {
	const mounts = new Mounts(async () => ({ data: { path: mount, type: "kv", options: { version: "2" } } }));
	expect(enginePath(path, await mounts.find(path, ""), "data")).toBe(expected);
});

it("keeps the text of numbers", () => {
	const text = '{"a":[123456789012345678,1.50,1e3,7],"b":"1.50 \\" 2.0"}';
	expect(stringifyExactJson(parseExactJson(text))).toBe(text);
});

it("hides secrets at every depth and in their usual encodings", () => {
	const redactor = new Redactor();
	const secret = { Data: { deep: [{ word: 'pass"word', pin: 4711 }] }, Public: "visible" };
	redactor.add("a", secret, ["Data"]);
	expect(redactor.redact(`pass"word pass\\"word ${btoa('pass"word')} 4711 147110 visible`)).toBe(
		"[redacted] [redacted] [redacted] [redacted] 147110 visible",
	);
	expect(redactMembers(secret, ["Data"])).toEqual({
		Data: { deep: [{ word: "[redacted]", pin: 0 }] },
		Public: "visible",
	});
});
