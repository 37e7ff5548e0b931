import { X509Certificate } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";

const dayMs = 86_400_000;
const checkIntervalMs = 3_600_000;
/**
 * A certificate causes a warning only in this last fraction of its lifetime. Otherwise short-lived certificates, which
 * are renewed automatically, would always be within `warningDays` of expiring.
 */
const lateFraction = 1 / 8;

/** A certificate that this agent presents to others. */
export interface OwnCertificate {
	/** The file name to show in the log. */
	readonly source: string;
	/** PEM text, which begins with the agent's certificate. */
	readonly pem: string;
	/** The CAs that the agent trusts, in PEM. */
	readonly authorities: readonly string[];
	/** The advice to log when the certificate expires, and when its CA does. */
	readonly renewal: { readonly certificate: string; readonly authority: string };
}

/** The advice for certificates that are loaded from files. */
export const fileRenewalAdvice = {
	certificate: "replace the file, and run disco reload",
	authority:
		"create a new CA, and trust both until all certificates are replaced (docs/reference/security.md#replace-your-ca)",
};
/** The advice for certificates that the servers have signed. */
export const serverRenewalAdvice = {
	certificate: "the agent renews the certificate automatically; see the agent's log for why renewal is failing",
	authority: "run disco cluster rotate ca",
};

export interface CertificateProblem {
	readonly level: "warn" | "error";
	readonly text: string;
	readonly fields: Readonly<Record<string, string>>;
}

/** Returns a problem for each certificate or CA that has expired or will expire soon. */
export function findCertificateProblems(
	certificates: readonly OwnCertificate[],
	{ nowMs, warningDays }: { readonly nowMs: number; readonly warningDays: number },
): readonly CertificateProblem[] {
	const problems = new Map<string, CertificateProblem>();
	for (const { source, pem, authorities, renewal } of certificates) {
		const leaf = new X509Certificate(pem);
		const issuer = findIssuer(leaf, authorities);

		const candidates = [{ what: "the agent's certificate", certificate: leaf, next: renewal.certificate }];
		if (issuer !== undefined)
			candidates.push({ what: "the CA of the agent's certificate", certificate: issuer, next: renewal.authority });

		for (const { what, certificate, next } of candidates) {
			const { validTo, fingerprint256 } = certificate;
			const endMs = Date.parse(validTo);
			if (endMs - nowMs > warningPeriodMs(certificate, warningDays) || problems.has(fingerprint256)) continue;

			const hasExpired = endMs <= nowMs;
			problems.set(fingerprint256, {
				level: hasExpired ? "error" : "warn",
				text: `${what} ${hasExpired ? "has expired, and peers reject it" : "expires soon"}`,
				fields: { file: source, expires: new Date(endMs).toISOString(), next },
			});
		}
	}

	return [...problems.values()];
}

/** Returns the CA that issued a certificate, or undefined if it is not among `authorities` or is self-signed. */
function findIssuer(leaf: X509Certificate, authorities: readonly string[]): X509Certificate | undefined {
	const issuers = authorities
		.flatMap(parseCertificates)
		.filter((each) => leaf.checkIssued(each) && !isSameCertificate(leaf, each));

	// Several CAs can have the same name while one is replacing another. Use the one that expires last.
	const [longestValid] = issuers.sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
	return longestValid;
}

/** Returns how long before its expiry a certificate starts to cause warnings. */
function warningPeriodMs({ validFrom, validTo }: X509Certificate, warningDays: number): number {
	const lifetimeMs = Date.parse(validTo) - Date.parse(validFrom);
	return Math.min(warningDays * dayMs, lifetimeMs * lateFraction);
}

/**
 * Logs problems with the agent's certificates. It checks at startup and then hourly, and repeats each message once a
 * day. Call `recheck` after a reload.
 */
export function watchCertificates(parts: {
	readonly certificates: () => readonly OwnCertificate[];
	readonly warningDays: () => number;
	/** The delay before the first check, which gives the agent time to renew its certificate. */
	readonly firstMs: number;
	readonly clock: Clock;
	readonly logger: Logger;
}): { readonly recheck: () => void; readonly stop: () => void } {
	const { certificates, warningDays, firstMs, clock, logger } = parts;
	/** Maps each logged line to the time it was logged. */
	let logged = new Map<string, number>();
	let timer = clock.after(firstMs, check);

	function check(): void {
		const nowMs = clock.monotonicMs();
		const problems = findCertificateProblems(certificates(), { nowMs: clock.nowMs(), warningDays: warningDays() });

		const current = new Map<string, number>();
		for (const { level, text, fields } of problems) {
			const line = `${text} ${fields["expires"]}`;
			const sinceMs = logged.get(line);
			const isDue = sinceMs === undefined || nowMs - sinceMs >= dayMs;
			if (isDue) logger[level](text, fields);
			current.set(line, isDue ? nowMs : sinceMs);
		}

		logged = current;
		timer = clock.after(checkIntervalMs, check);
	}

	return {
		recheck() {
			timer.cancel();
			timer = clock.after(0, check);
		},
		stop: () => timer.cancel(),
	};
}

function parseCertificates(pem: string): readonly X509Certificate[] {
	const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
	return blocks.map((block) => new X509Certificate(block));
}

function isSameCertificate(a: X509Certificate, b: X509Certificate): boolean {
	return a.fingerprint256 === b.fingerprint256;
}
