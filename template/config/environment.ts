import { parseBool } from "../../lib/options/flags.ts";
import { parseAuth } from "./file-schema.ts";
import type { ConfigLayer, ConsulLayer, SslLayer } from "./layer.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Returns the settings from environment variables. Flags and files override them (test/conformance/template/RUNNER.md
 * "Configuration").
 */
export function environmentLayer(variables: Variables): ConfigLayer {
	const firstNonEmpty = (...names: readonly string[]) => names.map((name) => variables[name]).find((value) => value);
	// Returns an object to spread, which is empty if the value is not set.
	const setting = <Name extends string>(name: Name, value: string | undefined) =>
		value === undefined ? {} : ({ [name]: value } as Record<Name, string>);

	const ssl: SslLayer = {
		...booleanSetting("enabled", variables["CONSUL_HTTP_SSL"]),
		...booleanSetting("verify", variables["CONSUL_HTTP_SSL_VERIFY"]),
		...setting("caCert", firstNonEmpty("CONSUL_CACERT")),
		...setting("caPath", firstNonEmpty("CONSUL_CAPATH")),
		...setting("cert", firstNonEmpty("CONSUL_CLIENT_CERT")),
		...setting("key", firstNonEmpty("CONSUL_CLIENT_KEY")),
		...setting("serverName", firstNonEmpty("CONSUL_TLS_SERVER_NAME")),
	};

	const auth = firstNonEmpty("CONSUL_HTTP_AUTH");
	const consul: ConsulLayer = {
		...setting("address", firstNonEmpty("CONSUL_HTTP_ADDR")),
		...setting("token", firstNonEmpty("CONSUL_TOKEN", "CONSUL_HTTP_TOKEN")),
		...setting("tokenFile", firstNonEmpty("CONSUL_TOKEN_FILE", "CONSUL_HTTP_TOKEN_FILE")),
		...setting("namespace", firstNonEmpty("CONSUL_NAMESPACE")),
		...(auth === undefined ? {} : { auth: parseAuth(auth) }),
		...(Object.keys(ssl).length === 0 ? {} : { ssl }),
	};

	return {
		...(Object.keys(consul).length === 0 ? {} : { consul }),
		...setting("logLevel", firstNonEmpty("CT_LOG", "CONSUL_TEMPLATE_LOG", "CONSUL_TEMPLATE_LOG_LEVEL")),
	};
}

/** Returns `{ [name]: value }`, or `{}` if the variable is not set or is not a valid boolean. */
function booleanSetting<Name extends string>(
	name: Name,
	text: string | undefined,
): { readonly [Key in Name]?: boolean } {
	const value = text === undefined ? undefined : parseBool(text);
	return value === undefined ? {} : ({ [name]: value } as { readonly [Key in Name]?: boolean });
}
