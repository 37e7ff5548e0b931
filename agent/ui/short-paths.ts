/**
 * Returns the path with the datacenter if it begins with a section, as `routes` and `services/web` do. A path such as
 * `tools/services` stays as it is, because a datacenter may have the name of a section.
 */
export function withDatacenter(path: string, datacenter: string, sections: readonly string[]): string {
	const [first = "", second = ""] = path.split("/");
	const isShort = first !== datacenter && sections.includes(first) && !sections.includes(second);
	return isShort ? `${encodeURIComponent(datacenter)}/${path}` : path;
}
