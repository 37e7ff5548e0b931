import type { ComponentChildren } from "preact";

/** Names with their values in one line. Empty ones are left out. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }) {
	const entries = Object.entries(facts).filter(([, value]) => value && !(Array.isArray(value) && value.length === 0));
	if (entries.length === 0) return null;
	return (
		<dl class="facts">
			{entries.map(([name, value]) => (
				<div key={name}>
					<dt>{name}</dt>
					<dd>{value}</dd>
				</div>
			))}
		</dl>
	);
}

/** Returns labels for tags. With `list`, each one links to that list with itself as the filter. */
export function tagsOf(tags: readonly string[], list?: string) {
	return tags.map((tag) =>
		list === undefined ? (
			<span key={tag} class="tag">
				{tag}
			</span>
		) : (
			<a key={tag} class="tag" href={`${list}?filter=${encodeURIComponent(tag)}`}>
				{tag}
			</a>
		),
	);
}

/** Returns metadata as `name=value`, without empty values. */
export function pairsOf(meta: Readonly<Record<string, string>> | null | undefined): readonly string[] {
	return Object.entries(meta ?? {}).flatMap(([name, value]) => (value === "" ? [] : `${name}=${value}`));
}
