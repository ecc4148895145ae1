// Usage: search DIMENSION VECTORS QUERIES K. Reads the vectors and then the queries as floats from stdin, and builds an HNSW graph with
// Quorate's parameters. For each candidate count, prints the count, the CPU microseconds per search, and the K hits of every query.
#include <hnswlib/hnswlib.h>

#include <cstdio>
#include <ctime>
#include <string>
#include <vector>

int main(int, char **arguments) {
  size_t dimension = std::stoul(arguments[1]), vectors = std::stoul(arguments[2]);
  size_t queries = std::stoul(arguments[3]), k = std::stoul(arguments[4]);
  std::vector<float> all((vectors + queries) * dimension);
  if (fread(all.data(), sizeof(float), all.size(), stdin) != all.size()) return 1;

  hnswlib::InnerProductSpace space(dimension);
  hnswlib::HierarchicalNSW<float> graph(&space, vectors, 16, 100);
  for (size_t i = 0; i < vectors; i++) graph.addPoint(&all[i * dimension], i);

  for (int candidates : {40, 80, 160, 320}) {
    graph.setEf(candidates);
    std::vector<size_t> hits;
    clock_t began = clock();
    for (size_t i = 0; i < queries; i++) {
      for (auto found = graph.searchKnn(&all[(vectors + i) * dimension], k); !found.empty(); found.pop()) {
        hits.push_back(found.top().second);
      }
    }
    printf("%d %.0f", candidates, 1e6 * (clock() - began) / CLOCKS_PER_SEC / queries);
    for (size_t hit : hits) printf(" %zu", hit);
    puts("");
  }
}
