using Aspire.Hosting.ApplicationModel;
using Baton.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>Adds Baton to an app host.</summary>
public static class BatonBuilderExtensions
{
    /// <summary>
    /// Adds an empty local cluster that ends with the app host. It is running and healthy once it serves Kafka clients.
    /// Publishing deploys no cluster: the connection string is then the parameter <c>NAME-bootstrap-servers</c>.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource, and of its connection string.</param>
    /// <param name="options">How to start the cluster.</param>
    public static IResourceBuilder<BatonResource> AddBaton(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, BatonOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.ExecutionContext.IsPublishMode)
        {
            return builder.AddResource(new BatonResource(name, builder.AddParameter($"{name}-bootstrap-servers").Resource));
        }

        // As a service it is disposed of with the app host, which then waits for the cluster to end.
        var resource = new BatonResource(name);
        builder.Services.AddKeyedSingleton(
            name, (services, _) => ActivatorUtilities.CreateInstance<BatonRunner>(services, resource, options ?? new BatonOptions()));
        return builder.AddResource(resource)
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "Baton", State = KnownResourceStates.Starting, Properties = [] })
            .WithDashboardCommands()
            .OnInitializeResource((_, context, _) => context.Services.GetRequiredKeyedService<BatonRunner>(name).RunAsync(context));
    }
}
