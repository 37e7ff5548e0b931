import {
	displayName,
	parseDefaultRule,
	plainEntryPoint,
	type Settings,
	secureEntryPoint,
	splitList,
} from "../../../../registrator/importers/index.ts";
import { TemplateError } from "../../../../template/gotmpl/index.ts";
import { readEntryPoints } from "./entry-points.ts";
import { usesV3RuleSyntax } from "./rule-syntax.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings, isEnabled } from "./tree.ts";

/** Maps each supported DNS provider to the environment variables that hold its credentials. */
const credentialVariables = new Map([
	["cloudflare", "CF_DNS_API_TOKEN, or CF_API_EMAIL and CF_API_KEY"],
	["rfc2136", "RFC2136_*"],
	["route53", "AWS_*"],
]);

/**
 * Translates a static configuration into the balancer's environment variables, leaving out secrets. Settings that
 * cannot be translated are added to `leftOut`.
 */
export function balancerVariables(staticSettings: Settings, setup: TraefikSetup, leftOut: string[]) {
	const entryPointSettings = readEntryPoints(setup).flatMap(({ role, settings }) =>
		role === undefined ? [] : [settings],
	);
	const acme = pickResolver(staticSettings, leftOut);

	const provider = acme.get("acme.dnschallenge.provider")?.toLowerCase() ?? "";
	const isProviderSupported = credentialVariables.has(provider);
	leftOut.push(...listUntranslatedAcmeSettings(acme, provider));

	const proxies = joinUnique(entryPointSettings.flatMap((each) => splitList(each.get("forwardedheaders.trustedips"))));
	if (proxies !== "")
		leftOut.push(
			"forwardedHeaders.trustedIPs: for requests from these proxies, the balancer applies allow lists and rate limits to the address in X-Forwarded-For. Traefik applied them to the proxy's address. To keep Traefik's behavior, omit DISCO_TRUSTED_PROXIES",
		);

	return {
		DISCO_LABELS: isEnabled(staticSettings, "providers.docker") ? "traefik" : "",
		DISCO_TRAEFIK_DEFAULT_RULE: readDefaultRule(staticSettings, leftOut),
		DISCO_TRAEFIK_RULE_SYNTAX: usesV3RuleSyntax(setup) ? "v3" : "",
		DISCO_TRAEFIK_ENTRY_POINTS: joinUnique(listEntryPointRoles(setup)),
		DISCO_BALANCER_BIND: joinUnique(boundAddresses(entryPointSettings, setup)),
		DISCO_ACME_EMAIL: acme.get("acme.email"),
		// Strip a user name and password from the URL.
		DISCO_ACME_DIRECTORY: acme.get("acme.caserver")?.replace(/\/\/[^/]*@/, "//"),
		DISCO_ACME_PROFILE: acme.get("acme.profile"),
		DISCO_ACME_EAB_KID: acme.get("acme.eab.kid"),
		DISCO_DNS_PROVIDER: isProviderSupported ? provider : undefined,
		// Wildcard certificates need the DNS-01 challenge, and therefore a DNS provider.
		DISCO_ACME_WILDCARDS: provider === "" ? "" : joinUnique(wildcardDomains(staticSettings, setup)),
		DISCO_TRUSTED_PROXIES: proxies,
		DISCO_HTTP3: entryPointSettings.some((each) => isEnabled(each, "http3")) ? "true" : "",
	};
}

/** Returns a message for each setting of a certificate resolver that the user must carry over or replace. */
function listUntranslatedAcmeSettings(acme: Settings, provider: string): readonly string[] {
	const messages: string[] = [];

	const secretVariables = credentialVariables.get(provider);
	if (secretVariables !== undefined)
		messages.push(`the credentials for ${provider}: copy ${secretVariables} from Traefik to the balancer`);
	else if (provider !== "")
		messages.push(
			`the DNS provider ${displayName(provider)}: the balancer only supports ${[...credentialVariables.keys()].join(", ")}; use DISCO_ACME_DNS_COMMAND`,
		);

	if (acme.has("acme.eab.kid")) messages.push("the secret eab.hmacEncoded: copy its value to DISCO_ACME_EAB_HMAC");
	if (isEnabled(acme, "acme.tlschallenge"))
		messages.push("tlsChallenge: the balancer uses the HTTP-01 challenge on port 80, which must be open");
	return messages;
}

/** Returns `NAME=ROLE` for each entry point whose role cannot be inferred, because its name is unconventional. */
function listEntryPointRoles(setup: TraefikSetup): readonly string[] {
	return readEntryPoints(setup).flatMap(({ name, role }) => {
		if (role === undefined) return [];
		const hasConventionalName = plainEntryPoint.test(name) || secureEntryPoint.test(name);
		return hasConventionalName ? [] : [`${name}=${role}`];
	});
}

/**
 * Returns the Docker provider's default rule if the registrator can parse it. Otherwise adds the error to `leftOut`.
 */
function readDefaultRule(staticSettings: Settings, leftOut: string[]): string | undefined {
	const text = staticSettings.get("providers.docker.defaultrule") ?? "";
	try {
		return parseDefaultRule(text) && text;
	} catch (error) {
		if (!(error instanceof TemplateError)) throw error;
		leftOut.push(`providers.docker.defaultRule: ${error.message}`);
		return undefined;
	}
}

function joinUnique(items: readonly string[]): string {
	return [...new Set(items)].join(",");
}

/**
 * Picks one certificate resolver, because the balancer uses a single CA. Prefers production over staging, and then the
 * DNS-01 challenge.
 */
function pickResolver(staticSettings: Settings, leftOut: string[]): Settings {
	// A lower rank is better. Each criterion outweighs all that follow it.
	const rank = (each: Settings) =>
		(!isEnabled(each, "acme") ? 4 : 0) +
		(each.get("acme.caserver")?.includes("staging") ? 2 : 0) +
		(isEnabled(each, "acme.dnschallenge") ? 0 : 1);

	const [first, ...others] = [...groupSettings(staticSettings, "certificatesresolvers")].sort(
		([, a], [, b]) => rank(a) - rank(b),
	);
	for (const [name] of others)
		leftOut.push(`certificate resolver ${displayName(name)}: the balancer supports only one resolver`);
	return first?.[1] ?? new Map();
}

/** Returns the domains for which any `tls.domains` setting requests a wildcard certificate, without the `*.`. */
function wildcardDomains(staticSettings: Settings, { routers, containers }: TraefikSetup): readonly string[] {
	return [staticSettings, ...routers.values(), ...containers.map(({ labels }) => Object.entries(labels))]
		.flatMap((pairs) => [...pairs].flatMap(([key, value]) => (/tls\.domains/i.test(key) ? splitList(value) : [])))
		.flatMap((name) => (name.startsWith("*.") ? name.slice(2) : []));
}

/** Returns the specific addresses that Traefik or Docker bound the entry points to. */
function boundAddresses(entryPoints: readonly Settings[], { traefik }: TraefikSetup): readonly string[] {
	return entryPoints
		.flatMap((settings) => {
			const [, host = "", port] = /^\[?(.*?)\]?:(\d+)(?:\/tcp)?$/.exec(settings.get("address") ?? "") ?? [];
			return traefik?.bindings[`${port}/tcp`]?.map(({ hostAddress }) => hostAddress) ?? host;
		})
		.filter((host) => !["", "0.0.0.0", "::"].includes(host));
}
