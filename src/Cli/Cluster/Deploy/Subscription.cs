using System.Text.Json.Nodes;
using Baton.Deployment;
using Baton.Deployment.Requests;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>Reads a subscription in Resource Manager. Only Azure's word counts as "it does not exist".</summary>
internal sealed class Subscription(DeploymentDependencies dependencies, string id)
{
    private const int MaxPages = 100;

    private static readonly TimeSpan RetryTime = TimeSpan.FromMinutes(1);

    private readonly JsonApi _api = JsonApi.ResourceManager(dependencies);

    public string Path => $"/subscriptions/{id}";

    public string PathOf(AzdEnvironment environment) => $"{Path}/resourceGroups/{environment.Group}";

    /// <summary>A resource; null if Azure does not have it.</summary>
    /// <exception cref="DeploymentException">Azure has refused, or has not responded.</exception>
    public async Task<JsonObject?> FindAsync(string path, CancellationToken ct)
    {
        Reply reply = null!;
        await new Retries(dependencies.Time, RetryTime).UntilAsync(
            "read from Azure",
            async () =>
            {
                reply = await _api.GetAsync(path, ct);
                return reply.Status is 0 or 408 or 429 or >= 500 ? $"{reply}" : null;
            },
            ct);
        if (reply.Status == 404 && !reply.Mentions("SubscriptionNotFound"))
        {
            return null;
        }

        return reply.Succeeded ? reply.Json : throw new DeploymentException(
            $"Failed to read from Azure: {reply}\nCheck the file's subscription and tenant, and your roles there.");
    }

    /// <summary>Every page of a list; empty if its parent does not exist.</summary>
    /// <exception cref="DeploymentException">Azure has refused, or has not responded.</exception>
    public async Task<List<JsonNode>> ListAsync(string path, CancellationToken ct)
    {
        List<JsonNode> items = [];
        var next = path;
        for (var page = 0; page < MaxPages; page++)
        {
            var list = await FindAsync(next, ct);
            items.AddRange(list?["value"].Items() ?? []);
            if ((string?)list?["nextLink"] is not { Length: > 0 } link)
            {
                return items;
            }

            next = new Uri(link).PathAndQuery;
        }

        throw new DeploymentException($"Azure's list {path} has over {MaxPages} pages.");
    }
}

/// <summary>Reads the texts in Resource Manager's JSON.</summary>
internal static class ArmJson
{
    public static IEnumerable<string> Texts(this JsonNode? array) => array.Items().Select(item => $"{item}");

    /// <summary>Azure's names and ids ignore case.</summary>
    public static bool Is(this JsonNode? text, string expected) => expected.Equals($"{text}", StringComparison.OrdinalIgnoreCase);
}
