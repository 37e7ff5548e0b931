/** The domains that get certificates from disco's local CA, because no public CA issues them. */
export const localDomains: readonly string[] = ["localhost", "test", "internal"];

export function isLocalName(host: string): boolean {
	return localDomains.includes(host.slice(host.lastIndexOf(".") + 1));
}
