/** Matches the names of the environment variables that hold the balancer's secrets, for each DNS provider. */
const secretNamePatterns: Readonly<Record<string, RegExp>> = {
	cloudflare: /^(?:CF|CLOUDFLARE)_(?:DNS_API_TOKEN|ZONE_API_TOKEN|API_KEY)$/,
	rfc2136: /^(?:RFC2136|DNSUPDATE)_TSIG_SECRET$/,
	route53: /^AWS_(?:ACCESS_KEY(?:_ID)?|SECRET_(?:ACCESS_)?KEY|SESSION_TOKEN|CONTAINER_AUTHORIZATION_TOKEN)$/,
};

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Returns the variables without the ACME account secret, the notification URLs, the backups' command and the secrets
 * of the given DNS providers.
 */
export function withoutProviderSecrets(
	providers: readonly (string | undefined)[],
	variables: Variables,
): Record<string, string> {
	const isSecret = (name: string) =>
		name === "DISCO_ACME_EAB_HMAC" ||
		name === "DISCO_NOTIFY" ||
		name === "DISCO_BACKUP_COMMAND" ||
		Object.entries(secretNamePatterns).some(
			([provider, pattern]) => providers.includes(provider) && pattern.test(name),
		);

	return Object.fromEntries(
		Object.entries(variables).flatMap(([name, value]) =>
			value === undefined || isSecret(name) ? [] : [[name, value]],
		),
	);
}

/**
 * Returns the variables for programs that run alongside the balancer. AWS keys have other uses, so they are kept unless
 * the provider is Route 53.
 */
export function withoutBalancerSecrets(provider: string | undefined, variables: Variables): Record<string, string> {
	return withoutProviderSecrets(["cloudflare", "rfc2136", provider], variables);
}

/**
 * Returns the variables for a system utility such as `flock` or `logger`, which needs none of the balancer's secrets.
 */
export function utilityVariables(): Record<string, string> {
	return withoutProviderSecrets(Object.keys(secretNamePatterns), process.env);
}
