import type { ComponentChildren } from "preact";
import { baseName, foldersAbove } from "../../api/key-names.ts";
import { Title } from "../../components/page.tsx";
import { showBlanks } from "../../words.ts";
import { linkToKey } from "./link.ts";

/** Shows the last segment of a name as the title, after links to its parent folders. */
export function KeyTitle({
	name,
	badge,
	children,
}: {
	readonly name: string;
	readonly badge?: ComponentChildren;
	readonly children?: ComponentChildren;
}) {
	// The empty name is the root folder.
	const ancestors = name === "" ? [] : ["", ...foldersAbove(name)];

	return (
		<Title
			text={showBlanks(baseName(name)) || "Keys"}
			badge={badge}
			before={ancestors.map((folder) => (
				<a key={folder} href={linkToKey(folder)}>
					{showBlanks(baseName(folder)).replace(/\/$/, "") || "Keys"}
				</a>
			))}
		>
			{children}
		</Title>
	);
}
