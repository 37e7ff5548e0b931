import { DiscoError } from "../errors.ts";

/** The settings of a cloud provider in a list of addresses to join, such as `provider=aws tag_key=role tag_value=server`. */
export type ProviderSettings = ReadonlyMap<string, string>;

/** Returns whether an entry of `retry_join` has settings of a cloud provider instead of an address. */
export function isProviderText(text: string): boolean {
	return text.includes("provider=");
}

/**
 * Parses `KEY=VALUE KEY="VALUE WITH SPACES"`, and checks that disco can use the settings. Fails with `PROVIDER_INVALID`. Its message
 * quotes no values except the provider's name, because they can be secrets.
 */
export function parseProviderSettings(text: string): ProviderSettings {
	const settings = new Map<string, string>();
	const pair = /\s*(\w+)\s*=\s*("(?:[^"\\]|\\.)*"|[^\s="]+)(?=\s|$)/y;
	const trimmed = text.trim();
	while (pair.lastIndex < trimmed.length) {
		const [, key, value = ""] = pair.exec(trimmed) ?? [];
		if (key === undefined)
			throw invalid('write the settings of a provider as KEY=VALUE, and a value with spaces or "=" in double quotes');
		if (settings.has(key)) throw invalid(`the provider's setting ${key} is given twice`);
		settings.set(key, value.startsWith('"') ? value.slice(1, -1).replace(/\\(.)/g, "$1") : value);
	}
	const provider = settings.get("provider");
	if (provider !== "aws") {
		const around =
			provider === "k8s"
				? "the DNS name of a headless service of the servers"
				: "the servers' addresses, or a DNS name that has them all";
		throw invalid(
			`"provider=${provider ?? ""}" finds no agents, because disco supports only provider=aws; write ${around}`,
		);
	}
	if (!settings.get("tag_key") || !settings.has("tag_value")) throw invalid("provider=aws needs tag_key and tag_value");
	const endpoint = settings.get("endpoint");
	if (endpoint && !URL.canParse(endpointUrl(endpoint))) throw invalid("the endpoint of provider=aws is not a URL");
	return settings;
}

/** Returns the URL of an endpoint that may be written without `https://`. */
export function endpointUrl(endpoint: string): string {
	return endpoint.includes("://") ? endpoint : `https://${endpoint}`;
}

function invalid(text: string): DiscoError {
	return new DiscoError("PROVIDER_INVALID", text);
}
