import { useSignal } from "@preact/signals";
import type { Keyring } from "../../../protocol/api/index.ts";
import { changeKeyring, readKeyring } from "../../api/cluster.ts";
import { denialFor } from "../../api/permissions.ts";
import { describeError } from "../../api/request.ts";
import { confirmAction } from "../../components/action.tsx";
import { Button } from "../../components/button.tsx";
import { notify } from "../../components/notices.tsx";
import { Section } from "../../components/page.tsx";
import { Secret } from "../../components/secret.tsx";
import { Table } from "../../components/table.tsx";

const keyBytes = 32;

/** Shows the gossip encryption keys. They are read only on request, and are discarded when the user leaves the page. */
export function GossipKeys() {
	// The keyring is undefined until it has been read, and `off` if gossip is not encrypted.
	const keyring = useSignal<Keyring | "off" | undefined>(undefined);
	const load = async () => {
		try {
			keyring.value = (await readKeyring()) ?? "off";
		} catch (error) {
			notify(`Failed to read the gossip keys: ${describeError(error)}`);
		}
	};

	const { value } = keyring;
	return (
		<Section title="Gossip encryption">
			{value === undefined ? (
				<p class="empty">
					The keys are fetched from the members on demand.
					<Button denial={denialFor({ Resource: "keyring", Access: "read" }).value} onClick={() => void load()}>
						Show the keys in use
					</Button>
				</p>
			) : value === "off" ? (
				<p class="empty">
					<span>
						Gossip is not encrypted. Set <code>encrypt</code> in every agent’s configuration to a key from{" "}
						<code>disco keygen</code>.
					</span>
				</p>
			) : (
				<KeyringTable keyring={value} load={load} />
			)}
		</Section>
	);
}

function KeyringTable({ keyring, load }: { readonly keyring: Keyring; readonly load: () => Promise<void> }) {
	const denial = denialFor({ Resource: "keyring", Access: "write" }).value;
	// Returns a click handler that asks for confirmation, then installs (POST), activates (PUT) or removes (DELETE) a
	// key.
	const confirmChange = (method: "POST" | "PUT" | "DELETE", key: string, texts: DialogTexts) => () =>
		confirmAction({
			...texts,
			run: async () => {
				await changeKeyring(method, key);
				notify(texts.done);
				await load();
			},
		});

	const { Keys: keys, PrimaryKeys: primaryKeys, NumNodes: memberCount } = keyring;
	return (
		<>
			<Table
				label="Gossip keys"
				rows={Object.entries(keys ?? {})}
				rowKey={([key]) => key}
				columns={[
					{ label: "Key", width: "50%", cell: ([key]) => <Secret text={key} name="gossip key" /> },
					{
						label: "Members",
						class: "below quiet",
						cell: ([key, installedCount]) =>
							`Installed on ${installedCount} of ${memberCount}, in use on ${primaryKeys?.[key] ?? 0}`,
					},
					{
						label: "Actions",
						head: "",
						width: 168,
						class: "after end",
						cell: ([key]) =>
							primaryKeys?.[key] === undefined && (
								<>
									<Button isSmall denial={denial} onClick={confirmChange("PUT", key, activateTexts)}>
										Use…
									</Button>
									<Button isSmall isDanger denial={denial} onClick={confirmChange("DELETE", key, removeTexts)}>
										Remove…
									</Button>
								</>
							),
					},
				]}
			/>
			<p class="actions">
				<Button denial={denial} onClick={() => confirmChange("POST", generateKey(), installTexts)()}>
					New key…
				</Button>
			</p>
		</>
	);
}

interface DialogTexts {
	readonly title: string;
	readonly effect: string;
	readonly verb: string;
	/** The notice that is shown after the change. */
	readonly done: string;
}

const installTexts: DialogTexts = {
	title: "Create a gossip key",
	effect: "Sends a new random key to all members. They keep encrypting with the current key until you choose “Use”.",
	verb: "Create",
	done: "All members have the new key.",
};

const activateTexts: DialogTexts = {
	title: "Use another gossip key",
	effect:
		"All members encrypt with this key from now on, and still accept the others. Agents that join later need it in their configuration.",
	verb: "Use",
	done: "All members encrypt with the key.",
};

const removeTexts: DialogTexts = {
	title: "Remove a gossip key",
	effect: "Agents that have only this key can no longer join.",
	verb: "Remove",
	done: "The key was removed from all members.",
};

function generateKey(): string {
	return btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(keyBytes))));
}
