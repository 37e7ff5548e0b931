import { type Dependency, toFetched } from "./dependency.ts";

/** Reads the root certificates of the datacenter's CA. */
export const rootsDependency: Dependency = {
	kind: "connect.caroots",
	id: "connect.caroots",
	async fetch({ client }, options) {
		const response = await client.authority.roots(options);
		const roots = response.value.Roots.map((root) => ({ ...root, RootCertPEM: root.RootCert }));
		return toFetched(response, roots);
	},
};

/** Reads the certificate and the key of a service, which the agent renews. */
export function leafDependency(service: string): Dependency {
	return {
		kind: "connect.caleaf",
		id: `connect.caleaf(${service})`,
		secret: ["PrivateKeyPEM"],
		async fetch({ client }, options) {
			// The agent serves this certificate itself instead of querying a server, so the requested consistency mode does
			// not apply.
			const response = await client.authority.serviceCertificate(service, { ...options, consistency: "default" });
			return toFetched(response, response.value);
		},
	};
}
