import { expect, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { errorCode } from "../errors.ts";
import { Login, parseVaultToken } from "./login.ts";
import { parseReadRequest } from "./request.ts";

test.each([
	["the expected path", "auth/secret-id", "token", "token", ["role"]],
	["another path", "secret/forged", "token", "VAULT_LOGIN_REFUSED", ["role", "secret"]],
	["the expected path, if Vault returns no token", "auth/secret-id", "", "VAULT_LOGIN_REFUSED", ["role", "secret"]],
])("a secret ID that was wrapped at %s", async (_, creation_path, client_token, outcome, remainingFiles) => {
	const dir = scratchDir({ role: "r", secret: "wrapping-token" });
	const config = {
		role_id_file_path: dir.path("role"),
		secret_id_file_path: dir.path("secret"),
		secret_id_response_wrapping_path: "auth/secret-id",
	};
	const api = async () => ({ data: { creation_path, secret_id: "s" }, auth: { client_token } });
	const login = new Login({ type: "approle", config }, undefined, /* removesFiles */ true);

	expect(await login.logIn(api as never).then((auth) => auth.client_token, errorCode)).toBe(outcome);
	expect(dir.list()).toEqual(remainingFiles);
});

test.each(["secret\nX-Other: 1", '{"other": "secret"}'])("the token %j is refused without being quoted", (text) => {
	expect(() => parseVaultToken(text)).toThrow(/^(?!.*secret).*invalid/s);
});

test.each(["/", "secret/../sys/seal", "secret/%2e%2e/sys/seal"])(
	"the path %s reaches no other part of Vault",
	(path) => {
		expect(() => parseReadRequest(path, false)).toThrow("invalid format");
	},
);
