using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Kafka;

/// <summary>Reads what a source has besides topics and offsets. Calls retry as those of <see cref="SourceCluster"/> do.</summary>
internal sealed class SourceAdmin(BrokerPool pool, SourceRouter router)
{
    private const int GroupsPerRequest = 100;
    private const sbyte Any = 1;
    private const sbyte BrokerResource = 4, ClientMetricsResource = 16, GroupResource = 32;
    private const sbyte FromDefault = 5, FromGroup = 8;

    /// <summary>All ACLs; null if the source has no authorizer.</summary>
    public async Task<IReadOnlyList<AclCreation>?> AclsAsync(CancellationToken ct)
    {
        var request = new DescribeAclsRequest(Any, null, Any, null, null, Any, Any);
        var response = await CallAsync<DescribeAclsResponse>(
            request, r => Except(r.Error, KafkaError.SecurityDisabled), "list its ACLs", "Describe", ct);
        return response.Error == KafkaError.SecurityDisabled ? null : [.. response.Resources.SelectMany(
            r => r.Acls, (r, a) => new AclCreation(r.ResourceType, r.Name, r.PatternType, a.Principal, a.Host, a.Operation, a.Permission))];
    }

    public async Task<IReadOnlyList<string>> ScramUsersAsync(CancellationToken ct)
    {
        // Null means all users too, but Kafka 4.3 never responds to it if the caller lacks the ACL.
        var response = await CallAsync<DescribeUserScramCredentialsResponse>(
            new DescribeUserScramCredentialsRequest(Users: []), r => r.Error, "list its users", "Describe", ct);
        return [.. response.Results.Select(result => result.User)];
    }

    public async Task<IReadOnlyList<QuotaEntry>> QuotasAsync(CancellationToken ct)
    {
        var request = new DescribeClientQuotasRequest([], IsStrict: false);
        var response = await CallAsync<DescribeClientQuotasResponse>(request, r => r.Error, "list its quotas", "DescribeConfigs", ct);
        return response.Entries ?? [];
    }

    /// <summary>The tokens that the user may describe; null if the source issues none.</summary>
    public async Task<IReadOnlyList<(string Id, string Owner)>?> DelegationTokensAsync(CancellationToken ct)
    {
        try
        {
            var response = await CallAsync<DescribeDelegationTokenResponse>(
                new DescribeDelegationTokenRequest(Owners: null), r => r.Error, "list its tokens", "Describe", ct);
            return [.. response.Tokens.Select(token => (token.TokenId, token.OwnerName))];
        }
        catch (SourceException e) when (e.Error is KafkaError.DelegationTokenAuthDisabled or KafkaError.UnsupportedVersion)
        {
            return null;
        }
    }

    /// <summary>The client metrics subscriptions, and from Kafka 4.1 on the groups that have configs.</summary>
    public async Task<(List<string> Subscriptions, List<string> Groups)> ConfigResourcesAsync(CancellationToken ct)
    {
        try
        {
            var request = new ListConfigResourcesRequest([ClientMetricsResource, GroupResource]);
            var response = await CallAsync<ListConfigResourcesResponse>(request, r => r.Error, "list them", "DescribeConfigs", ct);
            var isGroup = response.Resources.ToLookup(resource => resource.Type == GroupResource, resource => resource.Name);
            return ([.. isGroup[false]], [.. isGroup[true]]);
        }
        catch (SourceException e) when (e.Error == KafkaError.UnsupportedVersion)
        {
            // The request is as old as the subscriptions, and older than group configs.
            return ([], []);
        }
    }

    /// <summary>For each group the configs that are set on it, or an error.</summary>
    public async Task<List<DescribedConfigs>> GroupConfigsAsync(IEnumerable<string> groups, CancellationToken ct)
    {
        var results = new List<DescribedConfigs>();
        foreach (var chunk in groups.Chunk(GroupsPerRequest))
        {
            var request = new DescribeConfigsRequest([.. chunk.Select(g => new DescribeConfigsResource(GroupResource, g, null))], false);
            var response = await router.RetryAsync(() => router.CallAnyAsync<DescribeConfigsResponse>(request, ct), ct);

            // Before Kafka 4.0 a group has no configs, and the request is invalid.
            results.AddRange(response.Results.Where(result => result.Error != KafkaError.InvalidRequest)
                .Select(result => result with { Configs = [.. result.Configs.Where(config => config.Source == FromGroup)] }));
        }

        return results;
    }

    /// <summary>The configs that are set on one of the brokers. A secret, and a plug-in's config, has no value.</summary>
    public Task<List<DescribedConfig>> BrokerConfigsAsync(CancellationToken ct) => router.RetryAsync(
        async () =>
        {
            var broker = (await router.MetadataAsync([], ct)).Brokers[0];
            var request = new DescribeConfigsRequest([new(BrokerResource, FormattableString.Invariant($"{broker.NodeId}"), null)], false);
            var response = await pool.CallAsync<DescribeConfigsResponse>(new KafkaAddress(broker.Host, broker.Port), request, ct);
            foreach (var result in response.Results)
            {
                SourceException.ThrowIf(result.Error, $"give the configs of broker {result.Name}", "DescribeConfigs");
            }

            return response.Results.SelectMany(result => result.Configs).Where(config => config.Source != FromDefault).ToList();
        },
        ct);

    private static KafkaError Except(KafkaError error, KafkaError expected) => error == expected ? KafkaError.None : error;

    private Task<T> CallAsync<T>(object request, Func<T, KafkaError> errorOf, string action, string operation, CancellationToken ct) =>
        router.RetryAsync(
            async () =>
            {
                var response = await router.CallAnyAsync<T>(request, ct);
                SourceException.ThrowIf(errorOf(response), action, operation);
                return response;
            },
            ct);
}
