using Microsoft.Extensions.DependencyInjection;

namespace Baton.TestLibrary;

/// <summary>Where <see cref="InProcessEngine"/> runs orchestrators and activities.</summary>
internal interface IEngineWorker
{
    /// <summary>The task hub's clock.</summary>
    public TimeProvider Time { get; }

    /// <summary>Runs <paramref name="work"/> with the app's services, and again if the app's process dies first.</summary>
    public Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work);
}

/// <summary>A worker that never dies.</summary>
internal sealed class EngineWorker(IServiceProvider services) : IEngineWorker
{
    public TimeProvider Time => services.GetRequiredService<TimeProvider>();

    public Task<T> RunAsync<T>(Func<IServiceProvider, Task<T>> work) => work(services);
}
