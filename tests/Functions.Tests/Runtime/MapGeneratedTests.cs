using System.Reflection;
using Baton.Functions.Runtime;
using Microsoft.Azure.Functions.Worker;

namespace Baton.Functions.Tests.Runtime;

public sealed class MapGeneratedTests
{
    [Fact]
    public void The_map_lists_the_http_functions_by_folder()
    {
        var folders = WorkerSetup.Functions.Where(IsHttp).GroupBy(FolderOf, NameOf, StringComparer.Ordinal);
        var rows = folders.Select(names => $"| `{names.Key}` | {string.Join(", ", names.Order(StringComparer.Ordinal))} |");

        GeneratedFile.CheckTable("src/Functions/README.md", "| folder | functions |", rows.Order(StringComparer.Ordinal));
    }

    private static bool IsHttp(MethodInfo function) => function.GetParameters().Any(p => p.IsDefined(typeof(HttpTriggerAttribute)));

    private static string FolderOf(MethodInfo function) => function.ReflectedType!.Namespace!.Split('.')[2];

    private static string NameOf(MethodInfo function) => $"`{function.GetCustomAttribute<FunctionAttribute>()!.Name}`";
}
