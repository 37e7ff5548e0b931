import { createPublicKey, X509Certificate } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { FakeClock, fakeRandom } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import {
	createAgentKey,
	createSigner,
	type Identity,
	readIdentity,
	signAgentCertificate,
	writeIdentity,
} from "../identity/index.ts";
import { renewCertificate } from "./renew-certificate.ts";

const dayMs = 86_400_000;
let dir: string;
beforeEach(async () => {
	dir = await mkdtemp(join(tmpdir(), "disco-renew-"));
});
afterEach(() => rm(dir, { recursive: true }));

/** Writes the identity of a cluster's first server. */
async function storedIdentity(nowMs: number): Promise<Identity> {
	const signer = createSigner("disco dc1", { nowMs, servers: {} });
	const { sealKey } = signer;
	const privateKey = createAgentKey();
	const publicKey = createPublicKey(privateKey).export({ type: "spki", format: "pem" }).toString();
	const agent = {
		node: "s1",
		nodeId: "00000000-0000-4000-8000-000000000001",
		kind: "server",
		datacenter: "dc1",
	} as const;
	const privatePem = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
	const access = { nodeId: agent.nodeId, privateKey: privatePem, sealKey };
	const identity: Identity = {
		format: 1,
		...agent,
		domain: "consul",
		authorities: [signer.certificate],
		gossipKey: "",
		join: [],
		servers: [],
		certificate: signAgentCertificate({ signer, domain: "consul" }, { ...agent, publicKey, nowMs }, access),
		privateKey: privatePem,
		tokens: { agent: "a", dns: "d" },
		authorityKey: { sealed: signer.sealedKey, sealKey },
		founding: { managementToken: "m" },
	};

	await writeIdentity(dir, identity);
	return identity;
}

function renew(identity: Identity, clock: FakeClock, reached: readonly string[]) {
	const config = { identity, dataDir: dir, advertiseAddress: "127.0.0.1", ports: { server: 1 } };
	const onRenewed = vi.fn(async () => undefined);
	const { stop } = renewCertificate(config as unknown as RuntimeConfig, {
		servers: () => reached,
		join: () => ["10.0.0.2:8301"],
		isClusterInitialized: () => true,
		rejoin: async () => undefined,
		onRenewed,
		clock,
		random: fakeRandom(1),
		logger: silentLogger,
	});
	return { onRenewed, stop };
}

it("lets a server sign its own certificate if no other server replies", async () => {
	const clock = new FakeClock();
	const identity = await storedIdentity(clock.nowMs());
	await clock.advanceAsync(40 * dayMs);
	const { onRenewed, stop } = renew(identity, clock, []);
	await clock.advanceAsync(0);
	await expect.poll(() => onRenewed.mock.calls.length).toBe(1);
	stop();
	const { certificate = "" } = readIdentity(dir) ?? {};
	expect(Date.parse(new X509Certificate(certificate).validTo)).toBeGreaterThan(clock.nowMs() + 80 * dayMs);
});

it("stores the present servers, and forgets the management token after the first start", async () => {
	const clock = new FakeClock();
	const { onRenewed, stop } = renew(await storedIdentity(clock.nowMs()), clock, ["10.0.0.2:8300"]);
	const isStored = async () => {
		await clock.advanceAsync(60_000);
		expect(readIdentity(dir)).toMatchObject({ servers: ["10.0.0.2:8300"], join: ["10.0.0.2:8301"] });
		expect(readIdentity(dir)?.founding).toBeUndefined();
	};
	await vi.waitFor(isStored, { timeout: 30_000 });
	stop();
	expect(onRenewed).not.toHaveBeenCalled();
});
