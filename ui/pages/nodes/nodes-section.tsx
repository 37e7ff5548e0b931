import { currentPage } from "../../router.ts";
import { NodePage } from "./node.tsx";
import { NodesPage } from "./nodes.tsx";

/** The list of nodes, or one node. */
export function NodesSection() {
	const { name } = currentPage.value;
	return name === "" ? <NodesPage /> : <NodePage name={name} />;
}
