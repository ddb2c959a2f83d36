using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Baton.Edge.Jobs;

/// <summary>Registers background jobs.</summary>
public static class JobServices
{
    /// <summary>Registers <typeparamref name="T"/> unless it is, and its jobs. They start in the order of these calls.</summary>
    public static void AddJobs<T>(this IServiceCollection services)
        where T : class, IJobSource
    {
        services.TryAddSingleton<T>();
        services.AddSingleton<IJobSource>(s => s.GetRequiredService<T>());
        services.TryAddSingleton<RunningJobs>();
        services.AddHostedService<JobRunner>();
    }
}
