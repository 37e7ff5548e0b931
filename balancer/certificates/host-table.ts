import { isDeepStrictEqual } from "node:util";
import type { CertificateLookup } from "./source.ts";
import type { CertificateState, HostCertificate } from "./types.ts";

/**
 * Collects the certificate state of all hosts. A returned state is immutable, and `state` returns the same object until
 * something changes.
 */
export class HostTable {
	readonly #certificates = new Map<string, HostCertificate>();
	readonly #problems = new Map<string, string>();
	#thumbprint: string | undefined;
	#tokens: ReadonlyMap<string, readonly string[]> = new Map();
	#state: CertificateState | undefined;

	/** Sets a host's certificate and problem. Returns whether anything changed. */
	set(host: string, { certificate, problem }: CertificateLookup): boolean {
		const previous = this.#certificates.get(host);
		const isSame = previous?.pem === certificate?.pem;
		if (isSame && this.#problems.get(host) === problem) return false;

		if (certificate === undefined) this.#certificates.delete(host);
		else if (!isSame) this.#certificates.set(host, certificate);
		if (problem === undefined) this.#problems.delete(host);
		else this.#problems.set(host, problem);

		this.#state = undefined;
		return true;
	}

	/** Sets the account thumbprint and the HTTP-01 tokens. Returns whether anything changed. */
	setChallenges(thumbprint: string | undefined, tokens: ReadonlyMap<string, readonly string[]>): boolean {
		if (thumbprint === this.#thumbprint && isDeepStrictEqual(tokens, this.#tokens)) return false;

		this.#tokens = tokens;
		this.#thumbprint = thumbprint;
		this.#state = undefined;
		return true;
	}

	state(): CertificateState {
		this.#state ??= {
			certificates: new Map(this.#certificates),
			problems: new Map(this.#problems),
			thumbprint: this.#thumbprint,
			...(this.#tokens.size > 0 && { tokens: this.#tokens }),
		};
		return this.#state;
	}
}
