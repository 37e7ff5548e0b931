import type { AgentMemberRecord } from "../../local/index.ts";

type Tags = AgentMemberRecord["tags"];

/** This agent's gossip tags, which several of its components change. */
export interface OwnTags {
	/** Replaces the tags that are derived from the configuration. */
	configure(tags: Tags): void;
	/** Sets one additional tag; undefined removes it. */
	set(name: string, value: string | undefined): void;
}

/** Creates the tag set. `announce` is called with all tags after each change. */
export function createOwnTags(initial: Tags, announce: (tags: Tags) => void): OwnTags {
	let configured = initial;
	const additional = new Map<string, string>();
	const current = () => ({ ...configured, ...Object.fromEntries(additional) });

	return {
		configure(tags) {
			configured = tags;
			announce(current());
		},
		set(name, value) {
			if (additional.get(name) === value) return;
			if (value === undefined) additional.delete(name);
			else additional.set(name, value);
			announce(current());
		},
	};
}
