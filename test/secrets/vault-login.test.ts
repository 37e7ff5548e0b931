import { generateKeyPairSync, sign } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { testCa } from "../../lib/x509/testing/test-ca.ts";
import { type PrivateNetwork, privateNetwork, startVault, type TestVault } from "./servers.ts";

const envProgram = "dist/disco-env.js";

describe("auto_auth logs in", () => {
	const ca = testCa("logins");
	const token_policies = ["logins"];
	let own: PrivateNetwork;
	let server: TestVault;
	const saved = (name: string, text: string) => {
		writeFileSync(join(own.dir, name), text);
		return join(own.dir, name);
	};

	// The `cert` method needs TLS all the way to Vault, so these programs run in the network of Vault.
	beforeAll(async () => {
		own = await privateNetwork();
		const { cert, key } = ca.issue(["vault"]);
		const files = `tls_cert_file = "${saved("vault.pem", cert)}", tls_key_file = "${saved("vault.key", key)}"`;
		server = await startVault(own, `listener "tcp" { address = "127.0.0.1:8300", ${files} }`);
		await server.call("secret/data/login", { data: { v: "read" } });
		await server.call("sys/policies/acl/logins", { policy: 'path "secret/*" { capabilities = ["read"] }' });
		for (const type of ["jwt", "cert", "approle"]) await server.call(`sys/auth/${type}`, { type });
	}, 120_000);
	afterAll(() => own.close());

	async function logIn(method: string, config: Record<string, string>) {
		const ssl = { ca_cert: saved("ca.pem", ca.cert) };
		const settings = {
			vault: { address: "https://127.0.0.1:8300", ssl, retry: { enabled: false } },
			auto_auth: { method: [{ type: method, config }] },
		};
		const args = ["-once", "-config", saved("c.json", JSON.stringify(settings)), "-no-prefix", "-secret=secret/login"];
		const { exitCode, stdout, stderr } = await own.run([process.execPath, envProgram, ...args, "printenv", "v"]);

		return exitCode === 0 ? stdout.trim() : `failed: ${stderr}`;
	}

	it("with a JWT, and removes its file", async () => {
		const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
		await server.call("auth/jwt/config", {
			jwt_validation_pubkeys: [publicKey.export({ type: "spki", format: "pem" })],
		});
		await server.call("auth/jwt/role/app", {
			role_type: "jwt",
			user_claim: "sub",
			bound_subject: "app",
			token_policies,
		});

		const nowSeconds = Math.floor(Date.now() / 1000);
		const jwtFile = (sub: string) => {
			const parts = [{ alg: "RS256" }, { sub, iat: nowSeconds, exp: nowSeconds + 600 }];
			const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
			return saved("jwt", `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}\n`);
		};

		expect(await logIn("jwt", { role: "app", path: jwtFile("other") })).toMatch(
			/^failed.*auth\/jwt\/login with role "app".*subject/s,
		);

		const jwtPath = jwtFile("app");
		expect([await logIn("jwt", { role: "app", path: jwtPath }), existsSync(jwtPath)]).toEqual(["read", false]);
	});

	it("with a client certificate", async () => {
		await server.call("auth/cert/certs/app", {
			certificate: ca.cert,
			allowed_common_names: ["app"],
			token_policies,
		});

		const withName = (name: string) => {
			const { cert, key } = ca.issue([name]);
			return logIn("cert", {
				name: "app",
				client_cert: saved("client.pem", cert),
				client_key: saved("client.key", key),
			});
		};

		expect(await withName("app")).toBe("read");
		expect(await withName("other")).toMatch(/^failed.*auth\/cert\/login/s);
	});

	it("with a token file", async () => {
		const { auth } = await server.call("auth/token/create", { policies: token_policies, ttl: "1h" });
		expect(await logIn("token_file", { token_file_path: saved("token", `${auth.client_token}\n`) })).toBe("read");
		expect(await logIn("token_file", { token_file_path: saved("token", "") })).toMatch(/^failed.*it is empty/s);
	});

	it("with a wrapped secret ID, but only if it was wrapped at the expected path", async () => {
		await server.call("auth/approle/role/app", { token_policies });
		const wrappingPath = "auth/approle/role/app/secret-id";
		const { wrap_info } = await server.call(wrappingPath, {}, { "x-vault-wrap-ttl": "10m" });
		const files = {
			role_id_file_path: saved("role", (await server.call("auth/approle/role/app/role-id")).data.role_id),
			secret_id_file_path: saved("id", wrap_info.token),
		};
		const expecting = (at: string) => logIn("approle", { ...files, secret_id_response_wrapping_path: at });
		expect(await expecting("auth/approle/role/other/secret-id")).toContain(`was wrapped at ${wrappingPath}, not at`);
		expect([await expecting(wrappingPath), existsSync(files.secret_id_file_path)]).toEqual(["read", false]);
	});
});
