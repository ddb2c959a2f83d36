using System.Collections.Frozen;
using Baton.Gateway.Kafka.Apis;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>The pipeline of each of <see cref="KafkaApi.All"/>. A gateway does not start if one of them has no handler.</summary>
internal sealed class ApiRegistry
{
    private readonly FrozenDictionary<short, IRequestPipeline> _byKey;
    private readonly GatewayMetrics _metrics;

    public ApiRegistry(IServiceProvider services, GatewayMetrics metrics)
    {
        _metrics = metrics;
        All = [.. KafkaApi.All.Select(api => PipelineOf(api, services))];
        _byKey = All.ToFrozenDictionary(pipeline => pipeline.Api.Key);
    }

    /// <summary>By key.</summary>
    public IReadOnlyList<IRequestPipeline> All { get; }

    /// <summary>Adds the registry and every handler.</summary>
    public static void AddTo(IServiceCollection services)
    {
        foreach (var api in KafkaApi.All)
        {
            services.AddSingleton(HandlerOf(api));
        }

        services.AddSingleton<ApiRegistry>();
        services.AddSingleton<AdvertisedVersions>(provider => () => provider.GetRequiredService<ApiRegistry>().Advertised());
    }

    /// <exception cref="InvalidOperationException">The API has no handler.</exception>
    public static Type HandlerOf(KafkaApi api) =>
        typeof(ApiRegistry).Assembly.GetType($"{typeof(ProduceHandler).Namespace}.{api.Name}Handler")
        ?? throw new InvalidOperationException($"{api.Name} has no handler: add src/Gateway/Kafka/Apis/{api.Name}Handler.cs.");

    /// <inheritdoc cref="IRequestPipeline.RespondAsync"/>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> RespondAsync(ReadOnlyMemory<byte> body, RequestContext context)
    {
        var key = context.Call.Header.ApiKey;
        var pipeline = _byKey.GetValueOrDefault(key);
        try
        {
            if (pipeline is null || !Accepts(pipeline, context.Version))
            {
                throw new KafkaFormatException(KafkaError.UnsupportedVersion, $"request {key} version {context.Version} is not supported");
            }

            return await pipeline.RespondAsync(body, context);
        }
        catch (KafkaFormatException e)
        {
            _metrics.KafkaResponded(pipeline?.Api.Name ?? "Unknown", [e.Error]);
            throw;
        }
    }

    // An ApiVersions that is too new gets a response, which says so.
    private static bool Accepts(IRequestPipeline pipeline, short version) =>
        pipeline.Versions.Contains(version) || (pipeline.Api.Key == KafkaApi.ApiVersionsKey && version > pipeline.Versions.Highest);

    private static IRequestPipeline PipelineOf(KafkaApi api, IServiceProvider services)
    {
        var handler = services.GetRequiredService(HandlerOf(api));
        var type = typeof(RequestPipeline<,>).MakeGenericType(api.Request, api.Response);
        return (IRequestPipeline)ActivatorUtilities.CreateInstance(services, type, handler);
    }

    private ApiVersionRange[] Advertised() => [.. All.Select(pipeline => pipeline.Versions.Advertised(pipeline.Api.Key))];
}
