package io.quorate.server.http;

import io.quorate.server.http.route.ApiJson;
import io.quorate.server.http.route.Route;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.List;

/**
 * The structure of a route's request record. It is computed once per route, because it requires
 * reflection.
 *
 * @param locations the location of each component, in the order of declaration
 * @param queryComponents the components that are query parameters
 * @param constructor the canonical constructor
 */
record RequestLayout(
    List<Route.Location> locations,
    List<RecordComponent> queryComponents,
    Constructor<?> constructor) {

  static RequestLayout of(Route<?, ?> route) {
    List<RecordComponent> components = ApiJson.components(route.requestType());
    Class<?>[] types = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    try {
      Constructor<?> constructor = route.requestType().getDeclaredConstructor(types);
      constructor.setAccessible(true);
      return new RequestLayout(
          components.stream().map(route::locationOf).toList(),
          route.components(Route.Location.QUERY),
          constructor);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException(e);
    }
  }

  boolean hasBody() {
    return locations.contains(Route.Location.BODY);
  }
}
