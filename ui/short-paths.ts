/**
 * Prepends the datacenter to a path that begins with a section, such as `routes` or `services/web`. A datacenter may
 * have the same name as a section, so a path whose second segment is also a section is left unchanged: `tools/services`
 * means the services of the datacenter `tools`.
 */
export function withDatacenter(path: string, datacenter: string, sections: readonly string[]): string {
	const [first = "", second = ""] = path.split("/");
	const needsDatacenter = first !== datacenter && sections.includes(first) && !sections.includes(second);
	return needsDatacenter ? `${encodeURIComponent(datacenter)}/${path}` : path;
}
