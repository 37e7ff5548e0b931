import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import { createCertificate } from "../index.ts";

const dayMs = 86_400_000;

/** Certificate and private key in PEM. */
export interface TestPair {
	readonly cert: string;
	readonly key: string;
}

export interface TestCa extends TestPair {
	/** Creates a certificate signed by this CA. It is valid for two days, starting `agedDays` days ago (default: now). */
	issue(
		names: readonly string[],
		options?: {
			readonly usages?: readonly ("server" | "client")[];
			readonly agedDays?: number;
			readonly uris?: readonly string[];
		},
	): TestPair;
}

/** Creates a CA for tests, with `name` as its common name. It is self-signed, or an intermediate CA under `parent`. */
export function testCa(name: string, parent?: TestPair): TestCa {
	const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
	const pem = (key: KeyObject) => key.export({ type: "pkcs8", format: "pem" }).toString();

	const cert = createCertificate(
		{
			subject: [["CN", name]],
			publicKey,
			days: 1_000,
			nowMs: Date.now() - 500 * dayMs,
			caConstraints: { permittedDomains: [] },
			...(parent === undefined ? {} : { issuer: new X509Certificate(parent.cert) }),
		},
		parent === undefined ? privateKey : createPrivateKey(parent.key),
	);

	return {
		cert,
		key: pem(privateKey),
		issue(names, options = {}) {
			const { usages = ["server", "client"] as const, agedDays = 0, uris = [] } = options;
			const keyPair = generateKeyPairSync("ec", { namedCurve: "prime256v1" });

			const issued = createCertificate(
				{
					subject: [["CN", names[0] ?? ""]],
					issuer: new X509Certificate(cert),
					publicKey: keyPair.publicKey,
					days: 2,
					nowMs: Date.now() - agedDays * dayMs,
					dnsNames: names,
					ipAddresses: ["127.0.0.1"],
					uris,
					usages,
				},
				privateKey,
			);
			return { cert: issued, key: pem(keyPair.privateKey) };
		},
	};
}
