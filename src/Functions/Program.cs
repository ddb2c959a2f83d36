using Azure.Messaging.ServiceBus;
using Baton.Edge.Hosting;
using Baton.Functions;
using Baton.Functions.Runtime;
using Baton.Storage;
using Microsoft.Azure.Functions.Worker.Builder;

Startup.PrepareProcess();
try
{
    if (await Startup.BuildAsync(Build) is not { } app)
    {
        return Startup.WrongSettings;
    }

    Startup.LogVersion(app, "control plane");
    await app.RunAsync();
    return 0;
}
catch (OperationCanceledException)
{
    // Stopped during startup.
    return 0;
}
catch (Exception e)
{
    await Console.Error.WriteLineAsync($"Baton cannot start. {e}");
    return 1;
}

IHost Build()
{
    // As Startup.WithoutFileWatcher. This builder reads its arguments only after it has begun to watch.
    Environment.SetEnvironmentVariable("DOTNET_hostBuilder__reloadConfigOnChange", "false");
    var builder = FunctionsApplication.CreateBuilder(args);
    builder.ConfigureFunctionsWebApplication();

    // These must follow the call above, which adds the environment variables again.
    builder.Configuration.TrimValues();
    builder.Configuration.RejectKeyVaultReferences();
    builder.Configuration.RejectUnknownSettings();
    builder.AddWorker();
    builder.Services.AddCapabilities(builder.Configuration);
    var app = builder.Build();

    // Resolved now, so that an invalid connection is reported like any other setting.
    app.Services.GetRequiredService<BatonStorage>();
    app.Services.GetRequiredService<ServiceBusClient>();
    return app;
}
