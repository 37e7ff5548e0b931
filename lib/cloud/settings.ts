import { DiscoError } from "../errors.ts";

/** A cloud provider entry in a list of addresses to join, such as `provider=aws tag_key=role tag_value=server`. */
export type ProviderSettings = ReadonlyMap<string, string>;

/** Returns whether an entry of `retry_join` contains cloud provider settings instead of an address. */
export function isProviderText(text: string): boolean {
	return text.includes("provider=");
}

/**
 * Parses `KEY=VALUE KEY="VALUE WITH SPACES"`, and checks that disco supports the settings. Fails with
 * `PROVIDER_INVALID`. The message quotes no values except the provider's name, because they can be secrets.
 */
export function parseProviderSettings(text: string): ProviderSettings {
	const settings = new Map<string, string>();
	const pairPattern = /\s*(\w+)\s*=\s*("(?:[^"\\]|\\.)*"|[^\s="]+)(?=\s|$)/y;
	const trimmed = text.trim();
	while (pairPattern.lastIndex < trimmed.length) {
		const [, key, value = ""] = pairPattern.exec(trimmed) ?? [];
		if (key === undefined)
			throw invalid(
				'provider settings must have the form KEY=VALUE; put double quotes around a value that contains spaces or "="',
			);
		if (settings.has(key)) throw invalid(`the provider setting ${key} is specified twice`);
		settings.set(key, value.startsWith('"') ? value.slice(1, -1).replace(/\\(.)/g, "$1") : value);
	}

	const provider = settings.get("provider");
	if (provider !== "aws") {
		const alternative =
			provider === "k8s"
				? "the DNS name of a headless service for the servers"
				: "the servers' addresses, or a DNS name that resolves to all of them";
		throw invalid(
			`"provider=${provider ?? ""}" cannot discover agents, because disco supports only provider=aws; use ${alternative}`,
		);
	}

	if (!settings.get("tag_key") || !settings.has("tag_value"))
		throw invalid("provider=aws requires tag_key and tag_value");

	const endpoint = settings.get("endpoint");
	if (endpoint && !URL.canParse(endpointUrl(endpoint)))
		throw invalid("the endpoint of provider=aws is not a valid URL");

	return settings;
}

/** Returns the URL of an endpoint that may be written without `https://`. */
export function endpointUrl(endpoint: string): string {
	return endpoint.includes("://") ? endpoint : `https://${endpoint}`;
}

function invalid(text: string): DiscoError {
	return new DiscoError("PROVIDER_INVALID", text);
}
