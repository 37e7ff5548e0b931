/**
 * Prepends the datacenter to a path that begins with a section, such as `routes` or `services/web`. A path such as
 * `tools/services` is left alone, because a datacenter may have the same name as a section.
 */
export function withDatacenter(path: string, datacenter: string, sections: readonly string[]): string {
	const [first = "", second = ""] = path.split("/");
	const isShort = first !== datacenter && sections.includes(first) && !sections.includes(second);
	return isShort ? `${encodeURIComponent(datacenter)}/${path}` : path;
}
