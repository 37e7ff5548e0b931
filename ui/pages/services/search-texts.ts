import type { Signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import type { NodeSummary } from "../../../protocol/api/index.ts";
import { shortInstanceName } from "../../../protocol/catalog/instance-name.ts";
import { type Live, notLoaded } from "../../api/live.ts";
import { useLiveList } from "../../api/live-list.ts";
import { metaPairs } from "../../components/facts.tsx";
import { instanceAddress } from "./instance-rows.ts";

/** The names, addresses and metadata of each service's instances, as one lowercase text for the filter. */
export type SearchTexts = Live<ReadonlyMap<string, string>>;

/**
 * Keeps `texts` up to date, and renders nothing. Mount it only while a filter is set, because its data makes up most of
 * a large catalog.
 */
export function SearchTextsLoader({ texts }: { readonly texts: Signal<SearchTexts> }) {
	const live = useLiveList<NodeSummary>("v1/internal/ui/nodes", ({ Node }) => Node).value;

	useLayoutEffect(() => {
		texts.value = { ...live, value: live.value && buildTexts(live.value) };
		return () => {
			texts.value = notLoaded;
		};
	}, [live]);

	return null;
}

function buildTexts(nodes: readonly NodeSummary[]): ReadonlyMap<string, string> {
	const texts = new Map<string, string>();
	for (const node of nodes) {
		for (const service of node.Services) {
			const name = shortInstanceName({ ID: service.ID, Node: node.Node });
			const address = instanceAddress({ Node: node, Service: service });
			const terms = [service.ID, name, address, ...metaPairs(service.Meta), ...metaPairs(node.Meta)];
			texts.set(service.Service, `${texts.get(service.Service) ?? ""}\n${terms.join("\n").toLowerCase()}`);
		}
	}
	return texts;
}
