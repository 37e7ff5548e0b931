import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { startAclServer } from "../../security/authorization/acl/testing/acl-server.ts";
import { loginProofPath } from "../identity/index.ts";
import { serverLogin } from "./server-login.ts";

test("a management token needs a proof in the server's data directory, which works only once", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "disco-login-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	mkdirSync(join(dataDir, "cluster"));
	const { endpoints, store } = await startAclServer();
	const context = { config: { dataDir, nodeName: "s1" }, clock: new FakeClock(), logger: silentLogger };
	const login = (proof: string) => serverLogin(proof, context as never, { endpoints, engine: { store } } as never);
	const denied = { code: "PERMISSION_DENIED" };

	writeFileSync(loginProofPath(dataDir, "proof"), "");
	await expect(login("guess")).rejects.toMatchObject(denied);
	await expect(serverLogin("proof", context as never, undefined)).rejects.toMatchObject(denied);

	expect(store.acl.tokens.withSecret(await login("proof")).value?.description).toContain("s1");
	await expect(login("proof")).rejects.toMatchObject(denied);
});
