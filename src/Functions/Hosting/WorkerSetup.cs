using System.Reflection;
using Baton.Core.Api;
using Baton.Edge.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Azure.Functions.Worker.Builder;
using Microsoft.Azure.Functions.Worker.Invocation;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Hosting;

/// <summary>The worker without its capabilities.</summary>
internal static class WorkerSetup
{
    /// <summary>
    /// The most bytes a request may have: as many as the Functions host takes itself. What a function reads of them is its own affair
    /// (<see cref="RequestBody"/>).
    /// </summary>
    public const long MaxBodyBytes = 104_857_600;

    // The host has ended its calls by then; a call that does not notice must not keep an orphan alive.
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The functions of this app.</summary>
    public static IEnumerable<MethodInfo> Functions => typeof(WorkerSetup).Assembly.GetTypes()
        .SelectMany(type => type.GetMethods())
        .Where(method => method.IsDefined(typeof(FunctionAttribute)));

    /// <summary>The classes that have them.</summary>
    public static IEnumerable<Type> FunctionClasses => Functions.Select(function => function.ReflectedType!).Distinct();

    /// <summary>Adds what all functions share: how they are made and called, their JSON, and their answers to HTTP callers.</summary>
    public static void AddWorker(this FunctionsApplicationBuilder builder)
    {
        // What an emergency needs is found missing at the start, not in the emergency. The worker makes function classes by itself; they
        // are registered for this check alone.
        builder.ConfigureContainer(
            new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true }));
        foreach (var type in FunctionClasses.Where(type => !type.IsAbstract))
        {
            builder.Services.AddTransient(type);
        }

        builder.UseMiddleware<HttpResponses>();
        builder.Services.Configure<WorkerOptions>(worker => worker.InputConverters.RegisterAt<HttpCallEnd>(0));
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
