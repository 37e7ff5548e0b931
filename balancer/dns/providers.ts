import { errorMessage } from "../../lib/errors.ts";
import { cloudflare } from "./cloudflare.ts";
import type { HostProvider } from "./host-records.ts";
import { DnsError, type DnsProvider, type ProviderDependencies } from "./provider.ts";
import { rfc2136 } from "./rfc2136.ts";
import { route53 } from "./route53.ts";

const providers = { cloudflare, rfc2136, route53 };

export type ProviderName = keyof typeof providers;

/**
 * Creates a DNS provider, wrapped so that every failure is a `DnsError` with the secrets hidden. While the provider is
 * down or rate-limiting us, calls fail with the last error and send no request.
 */
export function openProvider(name: ProviderName, deps: ProviderDependencies): DnsProvider & HostProvider {
	const provider = providers[name](deps);
	let pauseError: DnsError | undefined;

	async function guarded<Result>(work: () => Promise<Result>): Promise<Result> {
		if (deps.clock.nowMs() < (pauseError?.retryAtMs ?? 0)) throw pauseError;

		try {
			return await work();
		} catch (cause) {
			const retryAtMs = cause instanceof DnsError ? cause.retryAtMs : undefined;
			const error = new DnsError(`DNS provider ${name}: ${deps.variables.redact(errorMessage(cause))}`, retryAtMs);
			if ((retryAtMs ?? 0) > (pauseError?.retryAtMs ?? 0)) pauseError = error;
			throw error;
		}
	}

	return {
		findZone: (...args) => guarded(() => provider.findZone(...args)),
		list: (...args) => guarded(() => provider.list(...args)),
		readHosts: (...args) => guarded(() => provider.readHosts(...args)),
		changeHosts: (...args) => guarded(() => provider.changeHosts(...args)),
		async add(...args) {
			const change = await guarded(() => provider.add(...args));
			return { hasPropagated: () => guarded(() => change.hasPropagated()) };
		},
		remove: (...args) => guarded(() => provider.remove(...args)),
	};
}
