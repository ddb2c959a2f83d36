using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Baton.Functions.Tests.Http;

/// <summary>The XML comments of some assemblies, from the files that the compiler puts beside them.</summary>
internal sealed partial class DocComments(IEnumerable<Assembly> assemblies)
{
    private readonly ILookup<string, XElement> _members = assemblies
        .SelectMany(a => XDocument.Load(Path.ChangeExtension(a.Location, ".xml"), LoadOptions.PreserveWhitespace).Descendants("member"))
        .ToLookup(member => (string)member.Attribute("name")!, StringComparer.Ordinal);

    [GeneratedRegex(@"\s+", RegexOptions.None, 60_000)]
    private static partial Regex Spaces { get; }

    /// <summary>An element's text as one line of Markdown. Null for no element.</summary>
    public static string? TextOf(XElement? element) =>
        element is null ? null : Spaces.Replace(string.Concat(element.Nodes().Select(Markdown)), " ").Trim();

    /// <summary>The comment of a type, a property or a field. It is empty if there is none.</summary>
    public XElement Of(MemberInfo member)
    {
        var id = member switch
        {
            Type type => $"T:{type.FullName}",
            FieldInfo => $"F:{member.DeclaringType!.FullName}.{member.Name}",
            _ => $"P:{member.DeclaringType!.FullName}.{member.Name}",
        };
        return _members[id].FirstOrDefault() ?? new XElement("member");
    }

    /// <summary>The summary of a member. The compiler makes one from each <c>param</c> of a record.</summary>
    public string? SummaryOf(MemberInfo member) => TextOf(Of(member).Element("summary"));

    private static string Markdown(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement element when element.Attribute("cref") is { } cref => $"`{cref.Value.Split('(', '`')[0].Split('.')[^1]}`",
        XElement { IsEmpty: true, FirstAttribute: { } name } => $"`{name.Value}`",
        XElement element => string.Concat(element.Nodes().Select(Markdown)),
        _ => "",
    };
}
