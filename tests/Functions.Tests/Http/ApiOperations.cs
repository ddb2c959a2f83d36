using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;

namespace Baton.Functions.Tests.Http;

/// <summary>Turns a route's definition and its comment into an operation of the document.</summary>
internal sealed class ApiOperations(ApiSchemas schemas, DocComments comments)
{
    public static string NameOf(RouteTag tag) => JsonNamingPolicy.KebabCaseLower.ConvertName(tag.ToString()).Replace('-', ' ');

    public JsonObject Of(PropertyInfo property, HttpRoute route)
    {
        var comment = comments.Of(property);
        var types = property.PropertyType.GetGenericArguments();
        var operation = new JsonObject
        {
            ["operationId"] = JsonNamingPolicy.CamelCase.ConvertName(property.Name),
            ["summary"] = comments.SummaryOf(property) ?? throw new InvalidDataException($"{route} has no <summary>."),
            ["tags"] = new JsonArray(NameOf(route.Tag)),
            ["parameters"] = new JsonArray([.. route.Parameters.Select(Parameter)]),
            ["responses"] = Responses(route, types[^1], comment),
        };
        operation.AddText("description", DocComments.TextOf(comment.Element("remarks")));
        if (route.Caller != Caller.Anyone)
        {
            operation["security"] = Security(route);
        }

        if (route.TokenRight != TokenRight.None)
        {
            operation["x-baton-token-right"] = JsonNamingPolicy.CamelCase.ConvertName(route.TokenRight.ToString());
        }

        if (types is [var request, _])
        {
            var body = new JsonObject { ["required"] = !route.IsBodyOptional, ["content"] = Content(route.Request ?? FormsOf(request)) };
            body.AddText("description", DocComments.TextOf(comment.Element("request")));
            operation["requestBody"] = body;
        }

        return operation;
    }

    private static JsonArray Security(HttpRoute route)
    {
        var security = new JsonArray(new JsonObject { [ApiDocument.SecretOf(route.Caller)] = new JsonArray() });
        if (route.Right is not null)
        {
            security.Add(new JsonObject { ["user"] = new JsonArray() });
        }

        if (route.MayBeAnonymous)
        {
            security.Add(new JsonObject());
        }

        return security;
    }

    private static RouteContent[] FormsOf(Type body)
    {
        if (body == typeof(NoBody))
        {
            return [];
        }

        return [body == typeof(RawBody) ? new RouteContent("application/octet-stream") : new RouteContent("application/json", body)];
    }

    private static JsonObject ProblemResponse() => new() { ["$ref"] = "#/components/responses/Problem" };

    private JsonObject Responses(HttpRoute route, Type usual, XElement comment)
    {
        var responses = new JsonObject();
        foreach (var response in route.Responses ?? [new RouteResponse(200, FormsOf(usual))])
        {
            var code = response.Status == RouteResponse.Otherwise ? "default" : response.Status.ToString(CultureInfo.InvariantCulture);
            if (response.Content is [{ Type: var type }] && type == typeof(Problem))
            {
                responses[code] = ProblemResponse();
                continue;
            }

            var description = DocComments.TextOf(comment.Elements("response").SingleOrDefault(r => (string?)r.Attribute("code") == code));
            responses[code] = new JsonObject
            {
                ["description"] = description ?? response.Description ?? throw new InvalidDataException($"{route} lacks its {code}."),
                ["content"] = Content(response.Content),
            };
        }

        responses["default"] ??= ProblemResponse();
        return responses;
    }

    private JsonObject Content(IEnumerable<RouteContent> forms)
    {
        var content = new JsonObject();
        foreach (var form in forms)
        {
            content[form.MediaType] = form switch
            {
                { Type: { } type } => new JsonObject { ["schema"] = schemas.Of(type) },
                { Schema: { } members } => new JsonObject { ["schema"] = schemas.Extend([], members) },
                _ => [],
            };
        }

        return content;
    }

    private JsonObject Parameter(RouteParameter parameter)
    {
        var type = parameter.GetType().GetGenericArguments()[0];
        var schema = schemas.Of(type);
        (string Name, object? Value)[] limits =
            [("minimum", parameter.Minimum), ("maximum", parameter.Maximum), ("default", parameter.Default)];
        foreach (var (name, value) in limits.Where(l => l.Value is not null))
        {
            schema[name] = JsonSerializer.SerializeToNode(value);
        }

        var described = new JsonObject
        {
            ["name"] = parameter.Name,
            ["in"] = JsonNamingPolicy.CamelCase.ConvertName(parameter.Place.ToString()),
            ["required"] = parameter.IsRequired || parameter.Place == ParameterPlace.Path,
            ["schema"] = schemas.Extend(schema, parameter.Schema ?? ""),
        };
        described.AddText("description", parameter.Description);
        return described;
    }
}
