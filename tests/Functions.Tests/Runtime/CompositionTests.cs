using Baton.Functions.Runtime;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Functions.Tests.Runtime;

public sealed class CompositionTests
{
    /// <summary>A function's own class needs no registration.</summary>
    [Fact]
    public void Every_service_that_a_function_needs_is_registered()
    {
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Cluster:Id", "b"), new("Cluster:Secret", "control-secret-0123456789")])
            .Build();
        var services = new ServiceCollection().AddCapabilities(settings).Where(service => !service.IsKeyedService).ToList();
        var functions = WorkerSetup.FunctionClasses.ToList();
        var known = services.Select(service => service.ServiceType).Concat(functions).ToHashSet();

        var missing = (
            from user in services.Select(service => service.ImplementationType).OfType<Type>().Concat(functions)
            from parameter in user.GetConstructors().SelectMany(constructor => constructor.GetParameters())
            let needed = parameter.ParameterType
            where needed.Assembly == typeof(Composition).Assembly && !known.Contains(needed) && !parameter.IsOptional
            select $"services.AddSingleton<{needed.Name}>(); // for {user.Name}").ToList();

        Assert.True(missing.Count == 0, $"Add to src/Functions/Composition.cs:\n{string.Join('\n', missing)}");
    }
}
