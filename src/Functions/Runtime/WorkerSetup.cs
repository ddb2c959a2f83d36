using System.Reflection;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Azure.Functions.Worker.Builder;
using Microsoft.Azure.Functions.Worker.Invocation;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Runtime;

/// <summary>Configures the Functions worker.</summary>
internal static class WorkerSetup
{
    /// <summary>The Functions host's own limit. Each function sets a lower one with <see cref="RequestBody"/>.</summary>
    public const long MaxBodyBytes = 104_857_600;

    // The host has cancelled its calls by then. A call that ignores this must not keep an orphaned worker alive.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    public static IEnumerable<MethodInfo> Functions => typeof(WorkerSetup).Assembly.GetTypes()
        .SelectMany(type => type.GetMethods())
        .Where(method => method.IsDefined(typeof(FunctionAttribute)));

    public static IEnumerable<Type> FunctionClasses => Functions.Select(function => function.ReflectedType!).Distinct();

    /// <summary>Adds what all functions share: activation, JSON options and HTTP responses.</summary>
    public static void AddWorker(this FunctionsApplicationBuilder builder)
    {
        // A missing dependency must fail at startup, not during a failover. The worker activates function classes itself, so they are
        // registered only for this check.
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true }));
        foreach (var type in FunctionClasses.Where(type => !type.IsAbstract))
        {
            builder.Services.AddTransient(type);
        }

        builder.UseMiddleware<HttpResponses>();
        builder.Services.Configure<WorkerOptions>(worker => worker.InputConverters.RegisterAt<HttpCancellation>(0));
        UnwrapExceptions(builder.Services);

        // Also for inputs and results of orchestrations and activities.
        builder.Services.AddSingleton(Options.Create(BatonJson.Options));

        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = ShutdownTimeout);
        builder.Services.Configure<KestrelServerOptions>(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = MaxBodyBytes;

            // The host takes 32 KiB of headers from its caller and adds its own.
            kestrel.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        });
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
        StdinWatch.Add(builder.Services, builder.Configuration);
    }

    private static void UnwrapExceptions(IServiceCollection services)
    {
        var executor = services.Last(service => service.ServiceType == typeof(IFunctionExecutor)).ImplementationType!;
        services.AddSingleton<IFunctionExecutor>(
            s => new UnwrappedExceptions((IFunctionExecutor)ActivatorUtilities.CreateInstance(s, executor)));
    }
}
