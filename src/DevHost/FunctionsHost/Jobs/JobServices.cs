using Baton.DevHost.FunctionsHost.Http;
using Baton.DevHost.FunctionsHost.Worker;
using Microsoft.Azure.WebJobs;
using Microsoft.Azure.WebJobs.Extensions.DurableTask;
using Microsoft.Azure.WebJobs.Extensions.Timers;
using Microsoft.Azure.WebJobs.Host.Config;
using Microsoft.Extensions.Configuration.Memory;

namespace Baton.DevHost.FunctionsHost.Jobs;

/// <summary>The WebJobs SDK with the official timer and Durable extensions: what Azure's host is made of.</summary>
internal static class JobServices
{
    /// <summary>What the SDK and its extensions read: the app's host.json and settings, and what is so on this machine.</summary>
    public static IConfiguration Configuration(FunctionsHostOptions options) => new ConfigurationBuilder()
        .AddJsonFile(Path.Combine(Path.GetDirectoryName(options.App)!, "host.json"))
        .AddEnvironmentVariables()
        .AddInMemoryCollection(
            options.AppSettings.Select(s => KeyValuePair.Create(s.Key.Replace("__", ":", StringComparison.Ordinal), (string?)s.Value)))
        .Add(new MemoryConfigurationSource
        {
            InitialData = new Dictionary<string, string?>(StringComparer.Ordinal)
            {
                ["AzureWebJobsStorage"] = options.StorageConnectionString,
                ["FUNCTIONS_WORKER_RUNTIME"] = "dotnet-isolated",

                // host.json is read as it stands, not below a section of its own.
                ["AzureWebJobsConfigurationSection"] = "",

                // A container's name would mean a Consumption plan.
                ["CONTAINER_NAME"] = "",

                // Without a choice the extension advertises one.
                ["extensions:durableTask:tracing:distributedTracingEnabled"] = "true",
                ["extensions:durableTask:tracing:version"] = "None",

                // Looking for messages costs nothing here.
                ["extensions:durableTask:storageProvider:maxQueuePollingInterval"] = "00:00:00.1",
            },
        })
        .Build();

    public static void Add(
        IServiceCollection services,
        IConfiguration configuration,
        IReadOnlyList<WorkerFunction> functions,
        IJobCalls calls,
        Func<Uri> address)
    {
        services.AddSingleton(configuration);
        services.AddSingleton(calls);
        services.AddSingleton<ITypeLocator>(new JobMethods(functions));
#pragma warning disable CS0618 // The only way to give extensions an address.
        services.AddSingleton<IWebHookProvider>(new WebHooks(address));
#pragma warning restore CS0618
        var jobs = services.AddWebJobs(_ => { });
        jobs.AddTimers();
        services.AddSingleton<ScheduleMonitor, MemoryScheduleMonitor>();
        jobs.AddDurableTask();
        services.AddAzureStorageScaleServices();
    }

#pragma warning disable CS0618
    private sealed class WebHooks(Func<Uri> address) : IWebHookProvider
    {
        public Uri GetUrl(IExtensionConfigProvider extension) => new(address(), ManagementApi.BasePath);
    }
#pragma warning restore CS0618
}
