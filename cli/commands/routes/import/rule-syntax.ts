import type { TraefikSetup } from "./setup.ts";

/** Returns whether Traefik is known to have used the v3 rule syntax, under which v2 rules match nothing. */
export function usesV3RuleSyntax({ traefik, settings }: TraefikSetup): boolean {
	const version = traefik?.labels["org.opencontainers.image.version"] ?? /traefik:(.*)/.exec(traefik?.image ?? "")?.[1];
	return /^v?3\b/.test(version ?? "") && settings !== undefined && settings.get("core.defaultrulesyntax") !== "v2";
}
