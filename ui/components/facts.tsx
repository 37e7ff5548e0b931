import type { ComponentChildren } from "preact";

/** Shows names and their values in one line. Empty values are omitted. */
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

/** Renders tags as labels. If `listUrl` is set, each tag links to that list page, filtered by the tag. */
export function renderTags(tags: readonly string[], listUrl?: string) {
	return tags.map((tag) =>
		listUrl === undefined ? (
			<span key={tag} class="tag">
				{tag}
			</span>
		) : (
			<a key={tag} class="tag" href={`${listUrl}?filter=${encodeURIComponent(tag)}`}>
				{tag}
			</a>
		),
	);
}

/** Formats metadata as `name=value` pairs, omitting empty values. */
export function metaPairs(meta: Readonly<Record<string, string>> | null | undefined): readonly string[] {
	return Object.entries(meta ?? {}).flatMap(([name, value]) => (value === "" ? [] : `${name}=${value}`));
}
