import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

/** How the web UI reads service metrics (`ui_config.metrics_provider` and `metrics_proxy`). */
export interface UiMetricsConfig {
	/** The name of the web UI's metrics provider, such as `prometheus`. Empty if none is configured. */
	readonly provider: string;
	/** The provider's options as a JSON object. Empty if none are configured. */
	readonly optionsJson: string;
	/** Undefined if the agent does not proxy metrics requests. */
	readonly proxy: MetricsProxyConfig | undefined;
}

/** The metrics server to which the agent forwards the web UI's requests. */
export interface MetricsProxyConfig {
	/** The server's URL, without a trailing slash. */
	readonly baseUrl: string;
	/** Headers to add to each request, such as credentials for the server. */
	readonly headers: readonly (readonly [string, string])[];
	/** The paths that may be requested, with or without the path of `baseUrl` as a prefix. */
	readonly allowedPaths: readonly string[];
}

/** Prometheus's query endpoints, which are allowed if no other paths are configured. */
const queryPaths = ["/api/v1/query", "/api/v1/query_range"];

export function uiMetricsConfig({ ui_config: ui = {} }: Fragment): UiMetricsConfig {
	const { metrics_provider: provider = "", metrics_provider_options_json: optionsJson = "" } = ui;
	if (!/^[a-z0-9_-]*$/.test(provider)) {
		throw invalid(
			`ui_config.metrics_provider can only contain lowercase alphanumeric, - or _ characters. received: ${JSON.stringify(provider)}`,
		);
	}

	if (optionsJson !== "" && !isJsonObject(optionsJson)) {
		throw invalid(
			`ui_config.metrics_provider_options_json must be empty or a string containing a valid JSON object. received: ${JSON.stringify(optionsJson)}`,
		);
	}

	return { provider, optionsJson, proxy: proxyConfig(ui.metrics_proxy ?? {}) };
}

type MetricsProxyBlock = NonNullable<NonNullable<Fragment["ui_config"]>["metrics_proxy"]>;

function proxyConfig({
	base_url: url = "",
	add_headers: headers = [],
	path_allowlist: paths = [],
}: MetricsProxyBlock): MetricsProxyConfig | undefined {
	if (url === "") return undefined;
	if (!/^https?:\/\//i.test(url) || !URL.canParse(url)) {
		throw invalid(
			`ui_config.metrics_proxy.base_url must be a valid http or https URL. received: ${JSON.stringify(url)}`,
		);
	}

	const relative = paths.find((path) => !path.startsWith("/"));
	if (relative !== undefined) {
		throw invalid(`ui_config.metrics_proxy.path_allowlist: path ${JSON.stringify(relative)} is not an absolute path`);
	}

	return {
		baseUrl: url.replace(/\/+$/, ""),
		headers: headers.map(({ name = "", value = "" }) => [name, value] as const),
		allowedPaths: paths.length === 0 ? queryPaths : paths,
	};
}

function isJsonObject(text: string): boolean {
	try {
		const value: unknown = JSON.parse(text);
		return typeof value === "object" && value !== null && !Array.isArray(value);
	} catch (error) {
		if (error instanceof SyntaxError) return false;
		throw error;
	}
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
