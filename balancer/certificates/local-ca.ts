import { createPrivateKey, generateKeyPairSync, type KeyObject, X509Certificate } from "node:crypto";
import type { Clock } from "../../lib/env/index.ts";
import { createCertificate, keyId } from "../../lib/x509/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import type { SharedKey } from "./copies.ts";
import { localDomains } from "./local-names.ts";
import { privateKeyText } from "./pair.ts";
import type { KeyKind } from "./shared-key.ts";
import { storeKeys } from "./store-keys.ts";
import type { HostCertificate } from "./types.ts";

const dayMs = 86_400_000;
const caLifetimeDays = 3_650;
const certificateLifetimeDays = 30;

/**
 * Describes how the local CA's key is stored, created and replaced. The CA can sign only for local names, so trusting
 * it endangers no other site.
 */
export function localCaKind(clock: Clock): KeyKind {
	return {
		key: storeKeys.localAuthority,
		publishedAt: routeKeys.localAuthority,
		// Replace the CA as soon as a newly issued certificate would outlive it.
		isExpired: (certificate) =>
			Date.parse(new X509Certificate(certificate).validTo) < clock.nowMs() + certificateLifetimeDays * dayMs,
		create() {
			const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
			const content = {
				// Make the name unique, because trust stores confuse CAs that have the same name.
				subject: [["CN", `disco local authority ${keyId(publicKey).toString("hex", 0, 4)}`]] as const,
				publicKey,
				days: caLifetimeDays,
				nowMs: clock.nowMs(),
				caConstraints: { permittedDomains: localDomains, excludesAddresses: true, signsLeavesOnly: true },
			};
			return { publicPart: createCertificate(content, privateKey), privateKey: privateKeyText(privateKey) };
		},
	};
}

/**
 * Issues certificates for local names. The certificates are kept only in memory, because signing a new one is faster
 * than reading a file. They all share one private key.
 */
export class LocalCa {
	readonly certificate: string;
	readonly #issuer: X509Certificate;
	readonly #signer: KeyObject;
	readonly #hostKey = generateKeyPairSync("ec", { namedCurve: "P-256" });
	readonly #hostKeyText = privateKeyText(this.#hostKey.privateKey);

	constructor({ publicPart, privateKey }: SharedKey) {
		const certificate = new X509Certificate(publicPart);
		this.certificate = publicPart;
		this.#issuer = certificate;
		this.#signer = createPrivateKey(privateKey);
	}

	issue(host: string, nowMs: number): HostCertificate {
		const content = {
			issuer: this.#issuer,
			// A common name is limited to 64 characters. Clients ignore it anyway, so longer hosts get a subject without one.
			subject: [host.length > 64 ? (["O", "disco"] as const) : (["CN", host] as const)],
			publicKey: this.#hostKey.publicKey,
			days: certificateLifetimeDays,
			nowMs,
			dnsNames: [host],
			usages: ["server"] as const,
		};

		const pem = createCertificate(content, this.#signer) + this.#hostKeyText;
		return { source: "local", pem, notAfterMs: nowMs + certificateLifetimeDays * dayMs };
	}

	/** Returns whether a certificate is due for renewal, which is after two thirds of its lifetime. */
	isDue({ notAfterMs }: HostCertificate, nowMs: number): boolean {
		return notAfterMs - nowMs < (certificateLifetimeDays * dayMs) / 3;
	}
}
