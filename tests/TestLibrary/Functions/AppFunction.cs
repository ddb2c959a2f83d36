using System.Reflection;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.TestLibrary;

/// <summary>A function of the app, found and called by its attributes as the worker does.</summary>
internal sealed class AppFunction(string name, MethodInfo method, ParameterInfo trigger)
{
    public string Name => name;

    /// <summary>The type of the trigger's parameter.</summary>
    public Type InputType => trigger.ParameterType;

    /// <summary>All functions of <paramref name="app"/> with a trigger of this kind.</summary>
    public static IEnumerable<(AppFunction Function, TTrigger Trigger)> TriggeredBy<TTrigger>(Assembly app)
        where TTrigger : Attribute =>
        from type in app.GetTypes()
        from method in type.GetMethods()
        let function = method.GetCustomAttribute<FunctionAttribute>()
        where function is not null
        from parameter in method.GetParameters()
        let trigger = parameter.GetCustomAttribute<TTrigger>()
        where trigger is not null
        select (new AppFunction(function.Name, method, parameter), trigger);

    /// <summary>What the function gives: the value of its task, null if that has none.</summary>
    public async Task<object?> RunAsync(
        IServiceProvider services, object? input, DurableTaskClient? client = null, CancellationToken cancellationToken = default)
    {
        var arguments = Array.ConvertAll(
            method.GetParameters(),
            p => p.Position == trigger.Position ? input : p.ParameterType == typeof(DurableTaskClient) ? client : cancellationToken);
        var target = method.IsStatic ? null : services.GetRequiredService(method.DeclaringType!);
        var running = (Task)method.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)!;
        await running;
        return method.ReturnType == typeof(Task) ? null : method.ReturnType.GetProperty(nameof(Task<>.Result))!.GetValue(running);
    }
}
