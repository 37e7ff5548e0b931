import { X509Certificate } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";

const dayMs = 86_400_000;
const checkMs = 3_600_000;
/** Certificates with a short life are renewed by programs. Warn only if they are late: in the last part of its time. */
const latePart = 1 / 8;

/** A certificate that this agent shows to others. */
export interface OwnCertificate {
	/** The file, for the log. */
	readonly source: string;
	/** PEM text, which begins with the agent's certificate. */
	readonly pem: string;
	/** The authorities that the agent trusts, in PEM. */
	readonly authorities: readonly string[];
	/** The next step if it expires, and if its authority does. */
	readonly renewal: { readonly certificate: string; readonly authority: string };
}

/** The next steps for certificates in files. */
export const renewalOfFiles = {
	certificate: "replace the file, and run disco reload",
	authority: "create a new authority, and trust both until all certificates are replaced (docs/operate/tls.md)",
};
/** The next steps for certificates that servers have signed. */
export const renewalByServers = {
	certificate: "the agent renews it by itself; its log says why that fails",
	authority: "run disco cluster rotate ca",
};

export interface CertificateProblem {
	readonly level: "warn" | "error";
	readonly text: string;
	readonly fields: Readonly<Record<string, string>>;
}

/** Returns the certificates, and their authorities, that have expired or will expire soon. */
export function certificateProblems(
	certificates: readonly OwnCertificate[],
	{ nowMs, warningDays }: { readonly nowMs: number; readonly warningDays: number },
): readonly CertificateProblem[] {
	const problems = new Map<string, CertificateProblem>();
	for (const { source, pem, authorities, renewal } of certificates) {
		const own = new X509Certificate(pem);
		const issuers = authorities.flatMap(blocksOf).filter((each) => own.checkIssued(each) && !sameAs(own, each));
		// Several authorities can have the same name while one replaces the other: the last one counts.
		const [issuer] = issuers.sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
		const shown = [{ what: "the agent's certificate", certificate: own, next: renewal.certificate }];
		if (issuer !== undefined)
			shown.push({ what: "the authority of the agent's certificate", certificate: issuer, next: renewal.authority });
		for (const { what, certificate, next } of shown) {
			const { validFrom, validTo, fingerprint256 } = certificate;
			const endMs = Date.parse(validTo);
			const lifeMs = endMs - Date.parse(validFrom);
			if (endMs - nowMs > Math.min(warningDays * dayMs, lifeMs * latePart) || problems.has(fingerprint256)) continue;
			const hasExpired = endMs <= nowMs;
			problems.set(fingerprint256, {
				level: hasExpired ? "error" : "warn",
				text: `${what} ${hasExpired ? "has expired, and others refuse it" : "expires soon"}`,
				fields: { file: source, expires: new Date(endMs).toISOString(), next },
			});
		}
	}
	return [...problems.values()];
}

/** Logs problems with the agent's certificates at the start, after each reload, and once a day. Returns functions that look again, and that stop. */
export function watchCertificates(parts: {
	readonly certificates: () => readonly OwnCertificate[];
	readonly warningDays: () => number;
	/** Time until the first look, in which the agent may renew its certificate. */
	readonly firstMs: number;
	readonly clock: Clock;
	readonly logger: Logger;
}): { readonly look: () => void; readonly stop: () => void } {
	const { certificates, warningDays, firstMs, clock, logger } = parts;
	/** The lines of the log, and when they were written. */
	let logged = new Map<string, number>();
	let timer = clock.after(firstMs, check);

	function check(): void {
		const nowMs = clock.monotonicMs();
		const problems = certificateProblems(certificates(), { nowMs: clock.nowMs(), warningDays: warningDays() });
		const present = new Map<string, number>();
		for (const { level, text, fields } of problems) {
			const line = `${text} ${fields["expires"]}`;
			const sinceMs = logged.get(line);
			const isDue = sinceMs === undefined || nowMs - sinceMs >= dayMs;
			if (isDue) logger[level](text, fields);
			present.set(line, isDue ? nowMs : sinceMs);
		}
		logged = present;
		timer = clock.after(checkMs, check);
	}

	return {
		look() {
			timer.cancel();
			timer = clock.after(0, check);
		},
		stop: () => timer.cancel(),
	};
}

function blocksOf(pem: string): readonly X509Certificate[] {
	const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
	return blocks.map((block) => new X509Certificate(block));
}

function sameAs(a: X509Certificate, b: X509Certificate): boolean {
	return a.fingerprint256 === b.fingerprint256;
}
