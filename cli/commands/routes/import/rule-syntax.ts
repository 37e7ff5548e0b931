import type { TraefikSetup } from "./setup.ts";

/** Returns whether Traefik is known to have used the v3 rule syntax, under which v2 rules match nothing. */
export function usesV3RuleSyntax({ traefik, settings }: TraefikSetup): boolean {
	const version = traefik?.labels["org.opencontainers.image.version"] ?? /traefik:(.*)/.exec(traefik?.image ?? "")?.[1];
	const isVersion3 = /^v?3\b/.test(version ?? "");
	// The static configuration can switch Traefik 3 back to the v2 syntax, so without it the syntax is unknown.
	return isVersion3 && settings !== undefined && settings.get("core.defaultrulesyntax") !== "v2";
}
