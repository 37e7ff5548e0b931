import { DiscoError } from "../../../../lib/errors.ts";
import { ignoredArgument, type ServedMethod } from "../../wire/rpc.ts";

const aclDisabled = "ACL support disabled";
const connectDisabled = "Connect must be enabled in order to use this endpoint";
export const autoEncryptOff = "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint";
const meshUnsupported = "disco has no service mesh, config entries or peering";

/**
 * The methods that Consul's clients may call but disco rejects. Each entry has an RPC service, its space-separated
 * methods, and their error text. If the feature can be disabled in Consul, the text is the one that Consul sends in
 * that case. `createServedMethods` overrides the ACL and `AutoEncrypt` entries when those features are available.
 */
const unsupported: readonly (readonly [service: string, methods: string, text: string])[] = [
	[
		"ACL",
		"BootstrapTokens TokenRead TokenClone TokenSet TokenDelete TokenList TokenBatchRead PolicyRead PolicyBatchRead PolicySet " +
			"PolicyDelete PolicyList PolicyResolve RoleRead RoleBatchRead RoleSet RoleDelete RoleList RoleResolve BindingRuleRead " +
			"BindingRuleSet BindingRuleDelete BindingRuleList AuthMethodRead AuthMethodSet AuthMethodDelete AuthMethodList Login " +
			"Logout Authorize ReplicationStatus",
		aclDisabled,
	],
	["AutoConfig", "InitialConfiguration", "Auto Config is disabled"],
	["AutoEncrypt", "Sign", autoEncryptOff],
	["ConnectCA", "ConfigurationGet ConfigurationSet SignIntermediate", connectDisabled],
	["Intention", "Apply Get List Match Check", connectDisabled],
	["DiscoveryChain", "Get", connectDisabled],
	["ConfigEntry", "Apply Get List ListAll Delete ResolveServiceConfig", meshUnsupported],
	["FederationState", "Apply Get List ListMeshGateways", meshUnsupported],
	[
		"Internal",
		"ServiceTopology IntentionUpstreams IntentionUpstreamsDestination GatewayServiceDump GatewayIntentions MatchGateway " +
			"ExportedPeeredServices ExportedServicesForPeer PeeredUpstreams ServiceGateways",
		meshUnsupported,
	],
];

export const unsupportedMethods: readonly ServedMethod[] = unsupported.flatMap(([service, methods, text]) =>
	methods.split(" ").map((method) => ({
		name: `${service}.${method}`,
		argument: ignoredArgument,
		answer: () => Promise.reject(new DiscoError("NOT_SUPPORTED", text)),
	})),
);
